import {
  FIRST_I2C_ADDRESS,
  hexByte,
  type I2cOperation,
  i2cOperationSchema,
  LAST_I2C_ADDRESS,
} from "@pi-controller/pins/contract";
import { fieldError, parseInput } from "@pi-controller/schema";

/** The form values of an I2C transaction. */
export interface I2cDraft {
  readonly op: I2cOperation["op"];
  /** Hexadecimal. */
  readonly register: string;
  readonly length: string;
  /** Hexadecimal. */
  readonly bytes: string;
}

/** @throws MeshError INVALID_ARGUMENT that names the field */
export function operationOf({ op, register, length, bytes }: I2cDraft): I2cOperation {
  const body = {
    op,
    ...(op.endsWith("-register") ? { register: registerIn(register) } : {}),
    ...(op.startsWith("read") ? { length: Number(length) } : { bytes: bytesIn(bytes) }),
  };
  return parseInput(i2cOperationSchema, body, "operation");
}

/** @throws MeshError INVALID_ARGUMENT that names the field `bytes` */
export function bytesIn(text: string): number[] {
  const bytes = parseHexBytes(text);
  if (bytes !== null && bytes.length > 0) return [...bytes];
  throw fieldError("Invalid bytes", "bytes", "Enter bytes in hexadecimal, such as 48 0a");
}

/** Such as `read 2 from 0x0f`. */
export function operationText(operation: I2cOperation): string {
  switch (operation.op) {
    case "read":
      return `read ${operation.length}`;
    case "write":
      return `wrote ${operation.bytes.length}`;
    case "read-register":
      return `read ${operation.length} from ${hexByte(operation.register)}`;
    case "write-register":
      return `wrote ${operation.bytes.length} to ${hexByte(operation.register)}`;
  }
}

function registerIn(text: string): number {
  const bytes = parseHexBytes(text);
  const [register] = bytes ?? [];
  if (register !== undefined && bytes?.length === 1) return register;
  throw fieldError("Invalid register", "register", "Enter a register in hexadecimal, such as 0f");
}

const MAX_BYTES = 4_096;

/** Parses `48 0a`, `0x48, 0x0A` or `480a`. Returns null for invalid or overlong input. */
export function parseHexBytes(text: string): readonly number[] | null {
  const words = text
    .trim()
    .split(/[\s,;]+/)
    .filter(Boolean);
  const bytes: number[] = [];
  for (const word of words) {
    const digits = word.replace(/^0x/i, "");
    if (!/^[0-9a-f]+$/i.test(digits) || (digits.length > 2 && digits.length % 2 === 1)) return null;
    const pairs = digits.length <= 2 ? [digits] : (digits.match(/../g) ?? []);
    for (const pair of pairs) bytes.push(Number.parseInt(pair, 16));
    if (bytes.length > MAX_BYTES) return null;
  }
  return bytes;
}

/** Such as `48 0a`. */
export function formatHexBytes(bytes: readonly number[]): string {
  return bytes.map((byte) => byte.toString(16).padStart(2, "0")).join(" ");
}

/** Bytes as ASCII, with a dot for each unprintable one, such as `Hi..`. */
export function formatAscii(bytes: readonly number[]): string {
  return bytes.map((byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : ".")).join("");
}

export interface ScanCell {
  readonly address: number;
  /** `outside`: the address is not scanned. `silent`: no device responded. */
  readonly state: "outside" | "silent" | "answers" | "reserved";
}

/** Scan results in the layout of `i2cdetect`: eight rows of sixteen addresses. */
export function scanRows(
  answering: readonly number[],
  reserved: ReadonlySet<number>,
): readonly (readonly ScanCell[])[] {
  return Array.from({ length: 8 }, (_, row) =>
    Array.from({ length: 16 }, (_, column) => {
      const address = row * 16 + column;
      return { address, state: stateOf(address, answering, reserved) };
    }),
  );
}

function stateOf(
  address: number,
  answering: readonly number[],
  reserved: ReadonlySet<number>,
): ScanCell["state"] {
  if (address < FIRST_I2C_ADDRESS || address > LAST_I2C_ADDRESS) return "outside";
  if (reserved.has(address)) return "reserved";
  return answering.includes(address) ? "answers" : "silent";
}
