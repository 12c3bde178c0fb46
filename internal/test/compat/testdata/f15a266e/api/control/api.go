package control

const FeatureLevel = 3

const Rules = 9
