import { closeSync } from "node:fs";
import { loadLibc } from "./ioctl.ts";

/**
 * Port: passes open file descriptors to the next process. Stored descriptors stay open between processes, until the
 * service is stopped for good.
 */
export interface DescriptorStore {
  /** Removes and returns the descriptors left by the previous process. */
  take(): readonly { readonly name: string; readonly descriptor: number }[];
  /** @returns whether the descriptor was stored, in which case the caller may close it */
  keep(name: string, descriptor: number): boolean;
}

const AF_UNIX = 1;
const SOCK_DGRAM = 2;
const SOL_SOCKET = 1;
const SCM_RIGHTS = 1;
/** sd_listen_fds(3): the first descriptor that systemd passes. */
const FIRST = 3;

/** Inherited descriptors can be taken only once, because their numbers are reused afterwards. */
let isTaken = false;

/**
 * systemd's descriptor store, for a service with `FileDescriptorStoreMax=` (`FDSTORE=1` in sd_notify(3)). Stores
 * nothing without systemd.
 */
export function systemdStore(env: Readonly<Record<string, string | undefined>>): DescriptorStore {
  const socket = env.NOTIFY_SOCKET ?? "";
  return {
    take() {
      if (isTaken || env.LISTEN_PID !== String(process.pid)) return [];
      isTaken = true;
      const names = (env.LISTEN_FDNAMES ?? "").split(":").slice(0, Number(env.LISTEN_FDS ?? 0));
      for (const name of new Set(names)) notify(socket, `FDSTOREREMOVE=1\nFDNAME=${name}`);
      return names.map((name, index) => ({ name, descriptor: FIRST + index }));
    },
    keep: (name, descriptor) => notify(socket, `FDSTORE=1\nFDNAME=${name}`, descriptor),
  };
}

/** Closes all inherited descriptors, for when this process cannot use them. */
export function dropAll(store: DescriptorStore): void {
  for (const { descriptor } of store.take()) closeSync(descriptor);
}

/** Sends systemd a message with an optional descriptor, which Node cannot do. @returns whether it was sent */
function notify(path: string, text: string, descriptor?: number): boolean {
  if (path === "") return false;
  const { koffi, libc } = loadLibc();
  const part = koffi.struct({ base: "uint8_t *", length: "size_t" });
  const message = koffi.struct({
    name: "uint8_t *",
    nameLength: "uint32_t",
    parts: koffi.pointer(part),
    partCount: "size_t",
    control: "uint8_t *",
    controlLength: "size_t",
    flags: "int",
  });
  const open = libc.func("int socket(int domain, int type, int protocol)");
  const close = libc.func("int close(int descriptor)");
  const send = libc.func("sendmsg", "int64_t", ["int", koffi.pointer(message), "int"]);
  const address = addressOf(path);
  const content = Buffer.from(text);
  const control = descriptor === undefined ? null : rightsOf(descriptor);
  const from = open(AF_UNIX, SOCK_DGRAM, 0) as number;
  if (from < 0) return false;
  try {
    const sent = send(
      from,
      {
        name: address,
        nameLength: address.length,
        parts: [{ base: content, length: content.length }],
        partCount: 1,
        control,
        controlLength: control?.length ?? 0,
        flags: 0,
      },
      0,
    ) as number;
    return sent === content.length;
  } finally {
    close(from);
  }
}

/** struct sockaddr_un; a name that begins with `@` is an abstract one (unix(7)). */
function addressOf(path: string): Buffer {
  const family = Buffer.alloc(2);
  family.writeUInt16LE(AF_UNIX);
  const isAbstract = path.startsWith("@");
  return Buffer.concat([family, Buffer.from(isAbstract ? `\0${path.slice(1)}` : `${path}\0`)]);
}

/** struct cmsghdr with one descriptor (cmsg(3)), on a 64-bit machine. */
function rightsOf(descriptor: number): Buffer {
  const bytes = Buffer.alloc(24);
  bytes.writeBigUInt64LE(20n, 0);
  bytes.writeInt32LE(SOL_SOCKET, 8);
  bytes.writeInt32LE(SCM_RIGHTS, 12);
  bytes.writeInt32LE(descriptor, 16);
  return bytes;
}
