//go:build !purego

#include "textflag.h"

// A CRC is the remainder of a polynomial division. It stays the same if a block is removed, multiplied by x^2048 modulo
// the polynomial, and added to the next block. fold repeats that until one block is left, and computes the CRC of that.

// The factors for the low and the high half of each 16 bytes: x^(2048+31) and x^(2048-33), with their bits reversed.
DATA factors<>+0(SB)/8, $0xdcb17aa4
DATA factors<>+8(SB)/8, $0xb9e02b86
GLOBL factors<>(SB), RODATA|NOPTR, $16

// FOLD multiplies sum by the factors in Z4, and adds the 64 bytes at at(SI). 0x96 selects the XOR of three operands.
// The processor's own prefetching stops at the end of each page. A prefetch beyond the input can't fault.
#define FOLD(at, sum) \
	PREFETCHT0 (4096+at)(SI)       \
	VPCLMULQDQ $0x00, Z4, sum, Z5  \
	VPCLMULQDQ $0x11, Z4, sum, sum \
	VPTERNLOGD $0x96, at(SI), Z5, sum

// func fold(b []byte, crc uint32) uint32
TEXT ·fold(SB), 0, $256-36
	MOVQ b_base+0(FP), SI
	MOVQ b_len+8(FP), CX
	VBROADCASTI32X4 factors<>(SB), Z4

	// The inverted CRC of the bytes before b is added to its first 32 bits.
	MOVL      crc+24(FP), AX
	NOTL      AX
	VMOVD     AX, X0
	VPXORD    (SI), Z0, Z0
	VMOVDQU64 64(SI), Z1
	VMOVDQU64 128(SI), Z2
	VMOVDQU64 192(SI), Z3
	SUBQ      $256, CX

blocks:
	ADDQ $256, SI
	FOLD(0, Z0)
	FOLD(64, Z1)
	FOLD(128, Z2)
	FOLD(192, Z3)
	SUBQ $256, CX
	JNZ  blocks

	VMOVDQU64 Z0, (SP)
	VMOVDQU64 Z1, 64(SP)
	VMOVDQU64 Z2, 128(SP)
	VMOVDQU64 Z3, 192(SP)
	VZEROUPPER
	XORL      AX, AX

last:
	CRC32Q (SP)(CX*1), AX
	ADDQ   $8, CX
	CMPQ   CX, $256
	JNE    last

	NOTL AX
	MOVL AX, ret+32(FP)
	RET

// FOLD2 is FOLD for two registers of 32 bytes, with the factors in Y8.
#define FOLD2(at, first, second) \
	PREFETCHT0 (4096+at)(SI)             \
	VPCLMULQDQ $0x00, Y8, first, Y9      \
	VPCLMULQDQ $0x11, Y8, first, first   \
	VPXOR      at(SI), Y9, Y9            \
	VPXOR      Y9, first, first          \
	VPCLMULQDQ $0x00, Y8, second, Y10    \
	VPCLMULQDQ $0x11, Y8, second, second \
	VPXOR      (32+at)(SI), Y10, Y10     \
	VPXOR      Y10, second, second

// func foldAVX2(b []byte, crc uint32) uint32
TEXT ·foldAVX2(SB), 0, $256-36
	MOVQ b_base+0(FP), SI
	MOVQ b_len+8(FP), CX
	VBROADCASTI128 factors<>(SB), Y8

	MOVL    crc+24(FP), AX
	NOTL    AX
	VMOVD   AX, X0
	VPXOR   (SI), Y0, Y0
	VMOVDQU 32(SI), Y1
	VMOVDQU 64(SI), Y2
	VMOVDQU 96(SI), Y3
	VMOVDQU 128(SI), Y4
	VMOVDQU 160(SI), Y5
	VMOVDQU 192(SI), Y6
	VMOVDQU 224(SI), Y7
	SUBQ    $256, CX

blocks:
	ADDQ $256, SI
	FOLD2(0, Y0, Y1)
	FOLD2(64, Y2, Y3)
	FOLD2(128, Y4, Y5)
	FOLD2(192, Y6, Y7)
	SUBQ $256, CX
	JNZ  blocks

	VMOVDQU Y0, (SP)
	VMOVDQU Y1, 32(SP)
	VMOVDQU Y2, 64(SP)
	VMOVDQU Y3, 96(SP)
	VMOVDQU Y4, 128(SP)
	VMOVDQU Y5, 160(SP)
	VMOVDQU Y6, 192(SP)
	VMOVDQU Y7, 224(SP)
	VZEROUPPER
	XORL    AX, AX

last:
	CRC32Q (SP)(CX*1), AX
	ADDQ   $8, CX
	CMPQ   CX, $256
	JNE    last

	NOTL AX
	MOVL AX, ret+32(FP)
	RET
