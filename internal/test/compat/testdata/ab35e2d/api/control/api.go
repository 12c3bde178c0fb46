package control

const FeatureLevel = 2

const Rules = 5
