package controlpb

// LabelsAtOnce is how many labels one call may set.
const LabelsAtOnce = 500
