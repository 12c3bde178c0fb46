package control

const Rules = 10
