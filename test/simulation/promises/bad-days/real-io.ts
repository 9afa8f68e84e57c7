import crypto from "node:crypto";
import { open } from "node:fs/promises";
import { createRequire, syncBuiltinESMExports } from "node:module";
import { Socket } from "node:net";
import { setImmediate, setTimeout } from "node:timers/promises";
import { watchThreadWork } from "@pi-controller/runtime/testing";

type Method = (...args: unknown[]) => unknown;

const CIPHER_METHODS = [
  "decrypt",
  "deriveBits",
  "digest",
  "encrypt",
  "exportKey",
  "generateKey",
  "importKey",
  "sign",
  "verify",
];
/** The turns of the event loop that a message needs to cross a new loopback connection. */
const SOCKET_TURNS = 4;

const isUsingThreads = watchThreadWork();

type Classes<Name extends string> = Record<Name, { prototype: object }>;
const requireInDocument = createRequire(new URL("../../../../packages/core/document/", import.meta.url));
const { ClassicLevel } = requireInDocument("classic-level") as Classes<"ClassicLevel">;
const { Iterator: LevelIterator } = requireInDocument("classic-level/iterator") as Classes<"Iterator">;

/** Ties this process's real files, threads and sockets to a virtual clock. */
export class RealIo {
  /** The loopback ports of the test's own servers. Connections to anything else are refused. */
  readonly ports = new Set<number>();
  /** Takes the place of every sync to a card. */
  sync: () => Promise<void> = async () => {};
  readonly #undo: (() => void)[] = [];
  #inThreads = 0;
  #turnsLeft = 0;

  async install(): Promise<void> {
    await using file = await open(import.meta.filename);
    for (const name of ["sync", "datasync"]) this.#wrap(Object.getPrototypeOf(file), name, () => this.sync());
    const follow = (original: Method, args: unknown[]): Promise<unknown> => this.#follow(original(...args));
    for (const name of CIPHER_METHODS) this.#wrap(crypto.webcrypto.subtle, name, follow);
    for (const name of ["_open", "_close", "_get", "_getMany"])
      this.#wrap(ClassicLevel.prototype, name, follow);
    this.#wrap(LevelIterator.prototype, "_nextv", follow);
    this.#wrap(ClassicLevel.prototype, "_batch", async (original, [operations, options]) => {
      await this.sync();
      return follow(original, [operations, { ...(options as object), sync: false }]);
    });
    this.#wrap(crypto, "argon2", (_, [, parameters, done]) => {
      const cheap = { ...(parameters as crypto.Argon2Parameters), memory: 64, passes: 2 };
      (done as Method)(null, crypto.argon2Sync("argon2id", cheap));
    });
    this.#watchSockets();
    // A backup's trial restore starts this program again, which here is the test runner. So trials fail at once instead.
    const { argv } = process;
    process.argv = ["false"];
    this.#undo.push(() => (process.argv = argv));
    syncBuiltinESMExports();
  }

  restore(): void {
    for (const undo of this.#undo.splice(0)) undo();
    syncBuiltinESMExports();
  }

  /** Resolves when no real work is under way, so that virtual time may pass. */
  readonly settle = async (): Promise<void> => {
    await setImmediate();
    for (let turn = 1; this.#turnsLeft-- > 0 || this.#inThreads > 0 || isUsingThreads(); turn++) {
      // On a busy machine, spinning would take the processor from the threads.
      await (turn % (4 * SOCKET_TURNS) === 0 ? setTimeout(1) : setImmediate());
    }
  };

  #watchSockets(): void {
    this.#wrap(Socket.prototype, "write", (original, args) => {
      this.#turnsLeft = SOCKET_TURNS;
      return original(...args);
    });
    this.#wrap(Socket.prototype, "connect", (original, args, socket) => {
      this.#turnsLeft = SOCKET_TURNS;
      const { host, port } = args.flat()[0] as { host?: string; port?: number | string };
      if (host === "127.0.0.1" && this.ports.has(Number(port))) return original(...args);
      const refusal = Object.assign(new Error(`connect ECONNREFUSED ${host}:${port}`), {
        code: "ECONNREFUSED",
      });
      void setImmediate().then(() => socket.destroy(refusal));
      return Object.assign(socket, { connecting: true });
    });
  }

  async #follow(work: unknown): Promise<unknown> {
    this.#inThreads++;
    try {
      return await work;
    } finally {
      this.#inThreads--;
    }
  }

  #wrap<Owner extends object>(
    owner: Owner,
    name: string,
    around: (original: Method, args: unknown[], self: Owner) => unknown,
  ): void {
    const original = Reflect.get(owner, name) as Method;
    Reflect.set(owner, name, function (this: Owner, ...args: unknown[]): unknown {
      return around(original.bind(this), args, this);
    });
    this.#undo.push(() => Reflect.set(owner, name, original));
  }
}
