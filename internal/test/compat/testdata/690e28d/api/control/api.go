package control

const Rules = 2
