package controlpb

const FeatureLevel = 3
