import { readdirSync, readFileSync, readlinkSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Client, createClient } from "@pi-controller/client";
import type { NodeId } from "@pi-controller/schema";
import type { MeshAccess } from "../../scripts/mesh-setup.ts";
import { DEFAULT_DETECTOR } from "../support/failure-detector.ts";
import type { SettableClock } from "../support/fake-time.ts";
import type { Host } from "../support/namespaces.ts";
import { PeerProcess } from "../support/peer-process.ts";
import { cpuWaitMs } from "./cpu-wait.ts";
import type { LoopDisk } from "./loop-disk.ts";
import { type ApiCall, REQUEST_TIMEOUT_MS, recordingFetch } from "./recording-fetch.ts";

/** The defaults work, since each machine has its own network. */
const FLAGS = ["--listen", "0.0.0.0", "--port", "8080", "--mesh-port", "4101"];
const API = "http://127.0.0.1:8080";

export interface MachineParts {
  readonly name: string;
  readonly host: Host;
  readonly disk: LoopDisk;
  readonly clock: SettableClock;
  /** Gets every request to its API, once that has ended. */
  readonly onCall: (machine: Machine, call: ApiCall) => void;
}

export interface Footprint {
  readonly residentMegabytes: number;
  readonly openFiles: number;
}

/** A machine with a peer, and the faults that can be injected into it. */
export class Machine {
  readonly name: string;
  readonly host: Host;
  readonly disk: LoopDisk;
  readonly clock: SettableClock;
  id: NodeId = "";
  #client: Client | undefined;
  #access: MeshAccess | undefined;
  #peer: PeerProcess | undefined;
  readonly #onCall: MachineParts["onCall"];
  #earlierLogs = "";
  #troubles = 0;
  #calmSinceMs = Number.POSITIVE_INFINITY;
  #cutTroubles = 0;
  #linkedSinceMs = 0;
  /** Set while it is down on purpose; all other machines must be running. */
  #isDown = true;

  constructor({ name, host, disk, clock, onCall }: MachineParts) {
    this.name = name;
    this.host = host;
    this.disk = disk;
    this.clock = clock;
    this.#onCall = onCall;
  }

  /** Since when its process, disk and clock have been free of faults; infinite during a fault. */
  get calmSinceMs(): number {
    return this.#calmSinceMs;
  }

  /** Since when its cable is in and it reaches all others; infinite while it does not. */
  get linkedSinceMs(): number {
    return this.#linkedSinceMs;
  }

  get isDown(): boolean {
    return this.#isDown;
  }

  get peer(): PeerProcess {
    if (this.#peer === undefined) throw new Error(`${this.name} was not started`);
    return this.#peer;
  }

  /** An API client for this machine's peer. */
  get client(): Client {
    if (this.#client === undefined) throw new Error(`${this.name} is no member yet`);
    return this.#client;
  }

  /** @throws Error with the peer's log when it does not serve */
  async start(options: { flags?: readonly string[]; access?: MeshAccess } = {}): Promise<void> {
    const access = options.access ?? this.#access;
    this.#earlierLogs += this.#peer?.log ?? "";
    this.#peer = await PeerProcess.start({
      name: this.name,
      dataDirectory: join(this.disk.directory, "data"),
      flags: [...FLAGS, ...(options.flags ?? [])],
      wrapper: this.host.wrapper,
      fetchJson: this.host.fetchJson,
      env: { ...DEFAULT_DETECTOR, ...this.clock.env },
      ...(access === undefined ? {} : { access }),
    });
    this.#isDown = false;
    this.#calmSinceMs = this.#troubles === 0 ? performance.now() : Number.POSITIVE_INFINITY;
  }

  /** Gives it a client for its mesh. */
  useMesh(access: MeshAccess): void {
    this.#access = access;
    this.#client = createClient({
      baseUrl: API,
      credentials: { bearer: access.apiToken },
      timeoutMs: REQUEST_TIMEOUT_MS,
      fetch: recordingFetch(
        this.host,
        () => cpuWaitMs(this.peer.pid) + cpuWaitMs(process.pid),
        (call) => this.#onCall(this, call),
      ),
    });
  }

  async kill(): Promise<void> {
    this.#isDown = true;
    await this.peer.kill("SIGKILL");
  }

  /** What its peers have logged, the earlier ones first. */
  logs(): string {
    return this.#earlierLogs + (this.#peer?.log ?? "");
  }

  /** Works in any state. */
  async end(): Promise<void> {
    // A process that is blocked on a stalled disk cannot be killed.
    await this.disk.goOn().catch(() => {});
    if (this.#peer !== undefined) await this.kill();
  }

  /** Marks it as faulty until `atEase` has been called as many times. */
  inTrouble(): void {
    this.#troubles++;
    this.#calmSinceMs = Number.POSITIVE_INFINITY;
  }

  atEase(): void {
    if (--this.#troubles === 0) this.#calmSinceMs = performance.now();
  }

  /** Like `inTrouble`, for network faults. */
  outOfReach(): void {
    this.#cutTroubles++;
    this.#linkedSinceMs = Number.POSITIVE_INFINITY;
  }

  inReach(): void {
    if (--this.#cutTroubles === 0) this.#linkedSinceMs = performance.now();
  }

  /**
   * Truncates or corrupts the last bytes of its document log, like a write torn by a power cut.
   *
   * @returns a description of the damage; undefined if there is no log
   */
  tearLog(bytes: number): string | undefined {
    const folder = join(this.disk.directory, "data", "documents", "level");
    const logs = readdirSync(folder).filter((name) => name.endsWith(".log"));
    const newest = logs.toSorted((a, b) => Number.parseInt(a) - Number.parseInt(b)).at(-1);
    if (newest === undefined) return undefined;
    const path = join(folder, newest);
    const { size } = statSync(path);
    const torn = Math.min(bytes, size);
    if (torn % 2 === 0) {
      truncateSync(path, size - torn);
      return `${newest} lost its last ${torn} of ${size} bytes`;
    }
    const content = readFileSync(path);
    for (let at = size - torn; at < size; at++) content.writeUInt8(content.readUInt8(at) ^ 0xa5, at);
    writeFileSync(path, content);
    return `${newest} has ${torn} other bytes at the end of ${size}`;
  }

  /** Its process's resource use; undefined if there is no process. */
  footprint(): Footprint | undefined {
    try {
      const status = readFileSync(`/proc/${this.peer.pid}/status`, "utf8");
      const kilobytes = Number(/VmRSS:\s+(\d+)/.exec(status)?.[1] ?? Number.NaN);
      const openFiles = readdirSync(`/proc/${this.peer.pid}/fd`).length;
      return Number.isNaN(kilobytes) ? undefined : { residentMegabytes: kilobytes / 1024, openFiles };
    } catch {
      return undefined;
    }
  }

  /** Its process's open files, for diagnosing leaks. */
  openFiles(): string[] {
    const folder = `/proc/${this.peer.pid}/fd`;
    return readdirSync(folder).map((name) => readlinkSync(join(folder, name)));
  }
}
