/** ELF's `e_machine`. */
const ARM64 = 183;

/** A minimal k3s-arm64 file that passes a peer's checks: an arm64 executable whose length matches its header. */
export function k3sProgram(bytes = 30_000_000): Buffer {
  const program = Buffer.alloc(bytes, "k3s ");
  program.fill(0, 0, 64).write("\x7fELF", 0, "latin1");
  program.writeUInt16LE(ARM64, 18);
  program.writeBigUInt64LE(BigInt(bytes), 40);
  return program;
}
