import type { Socket } from "node:net";
import { loadLibc } from "../gpio/gpiod/ioctl.ts";

const SOL_SOCKET = 1;
const SO_PEERCRED = 17;
/** struct ucred: the ids of process, user and group (unix(7)). */
const CREDENTIALS_BYTES = 12;
const USER_ID_AT = 4;

/**
 * The user at the other end of a Unix socket, as the kernel knows it, so it cannot be forged. Node cannot ask.
 *
 * @returns the name of the user, or the number of one that has no name
 * @throws Error when the connection is gone
 */
export function socketUser(socket: Socket): string {
  const { _handle: handle } = socket as unknown as { readonly _handle?: { readonly fd?: number } | null };
  const { koffi, libc } = loadLibc();
  const credentials = Buffer.alloc(CREDENTIALS_BYTES);
  const length = Buffer.alloc(4);
  length.writeUInt32LE(CREDENTIALS_BYTES);
  const ask = libc.func("int getsockopt(int socket, int level, int name, uint8_t *value, uint8_t *length)");
  if (ask(handle?.fd ?? -1, SOL_SOCKET, SO_PEERCRED, credentials, length) !== 0) {
    throw new Error(`Could not identify the user who opened the connection: error ${koffi.errno()}`);
  }
  const userId = credentials.readUInt32LE(USER_ID_AT);
  const find = libc.func("void *getpwuid(uint32_t user)");
  const entry: unknown = find(userId);
  // The name comes first in struct passwd.
  return entry === null ? String(userId) : String(koffi.decode(entry, "const char *"));
}
