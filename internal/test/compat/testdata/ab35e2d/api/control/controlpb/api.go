package controlpb

const FeatureLevel = 2
