import { SimulatedDisk } from "@pi-controller/document/simulated";
import type { SimulatedNetwork } from "@pi-controller/mesh/simulated";
import { type Random, startAll, stopAll } from "@pi-controller/runtime";
import { MachineClock, type VirtualClock } from "@pi-controller/runtime/testing";
import type { NodeId } from "@pi-controller/schema";
import { newSetupCode } from "@pi-controller/trust";
import {
  type SignedStatement,
  SimulatedTrustDisk,
  type TestNode,
  type TrustContent,
} from "@pi-controller/trust/testing";
import { MachineThings } from "../operations/machine-things.ts";
import {
  composePeer,
  type PeerFeatures,
  type RunningPeer,
  type SimulatedPeerContext,
} from "./compose-peer.ts";
import { composeUnclaimed, type RunningUnclaimed } from "./compose-unclaimed.ts";
import type { EnrolmentCard, MachineGuard } from "./machine-parts.ts";
import type { Trace } from "./trace.ts";

/** The part of the `World` that a machine uses. */
interface MachineWorld {
  readonly clock: VirtualClock;
  readonly hub: SimulatedNetwork;
  readonly trace: Trace;
  addMachine(): SimulatedMachine;
  processEnded(machine: SimulatedMachine): void;
  trustChanged(writer: SimulatedMachine, changed: readonly SignedStatement[]): void;
  violation(invariant: string, text: string): void;
}

export interface SimulatedMachineComponents {
  readonly world: MachineWorld;
  readonly random: Random;
  readonly context: SimulatedPeerContext<SimulatedMachine>;
}

export interface SimulatedMachineOptions {
  readonly index: number;
  readonly node: TestNode;
}

/** Everything that outlives a process on a card: what a copy of the card brings back. */
export interface CardImage {
  readonly disk: ReturnType<SimulatedDisk["snapshot"]>;
  readonly trust: TrustContent | undefined;
  readonly isForgetting: boolean;
  readonly bootEpoch: number;
}

/**
 * `unclaimed`: the running process belongs to no mesh. `stopping`: it is notifying the others and shutting down. The
 * remaining states apply to a member's process.
 */
export type MachineState = "off" | "unclaimed" | "starting" | "running" | "paused" | "stopping";

/** A simulated machine with one peer identity. Its state outlives the processes that run on it. */
export class SimulatedMachine {
  readonly id: NodeId;
  readonly index: number;
  readonly node: TestNode;
  readonly clock: MachineClock;
  readonly disk: SimulatedDisk;
  readonly trustDisk: SimulatedTrustDisk;
  /** What operations have made here. */
  readonly things: MachineThings;
  /** Its enrolment secrets. */
  readonly card: EnrolmentCard;
  /** The member's process, even while it is starting or paused; undefined if there is none. */
  peer: RunningPeer | undefined;
  /** The process that runs while the machine belongs to no mesh. */
  unclaimed: RunningUnclaimed | undefined;
  state: MachineState = "off";
  /** Features in addition to those of every simulated peer. */
  moreFeatures: PeerFeatures = () => [];
  /** Its output guard, in scenarios that have one. */
  guard: MachineGuard | undefined;
  /** Called when its process is paused. */
  onPause: () => void = () => {};
  /** Called after its wall clock has jumped. */
  onClockJump: () => void = () => {};
  /** Called when the power is cut, to end whatever outlives the peer. */
  onPowerOff: () => void = () => {};
  /** Whether the next start sets a damaged store aside, as an operator would have it. */
  recovers = false;
  /** Set to keep the same board. Otherwise each start finds another serial number, and so writes to its document at once. */
  boardSeed: number | undefined;
  /** The serial number of its card, which no image includes. Change it while the machine is off; null for a disk without one. */
  cardSerial: string | null = "first card";
  /**
   * Why it is no longer a member. Set as soon as that is on any disk, whether or not the machine knows; nothing is expected
   * of it then. An orphan's sponsor was revoked, or was gone before it could tell anyone.
   */
  gone: "left" | "revoked" | "orphaned" | undefined;
  /** It is compromised: it never forgets its mesh, and keeps running whatever it hears. */
  isRogue = false;
  /** Whether a time server has answered since its boot. */
  hasTimeServer = true;
  /** It has forgotten its mesh and identity, and continues as a new machine in the world. */
  isForgotten = false;
  /** The fatal error that ended the process. */
  failure: unknown;
  readonly #world: MachineWorld;
  readonly #context: SimulatedPeerContext<SimulatedMachine>;
  #isForgetting = false;
  #bootEpoch = 0;
  #isSwitchedOn = false;

  constructor({ world, random, context }: SimulatedMachineComponents, options: SimulatedMachineOptions) {
    this.index = options.index;
    this.node = options.node;
    this.id = options.node.node;
    this.clock = new MachineClock({ clock: world.clock });
    this.disk = new SimulatedDisk({ clock: world.clock, random });
    this.trustDisk = new SimulatedTrustDisk({ onChange: (changed) => world.trustChanged(this, changed) });
    this.things = new MachineThings((text) => world.violation("operations", `${text} on ${this.name}`));
    this.card = { setupCode: newSetupCode(), joinToken: undefined, joinOrigins: [], lockOuts: new Map() };
    this.#world = world;
    this.#context = context;
  }

  /** A short name, such as `m07`. */
  get name(): string {
    return `m${String(this.index).padStart(2, "0")}`;
  }

  /** Whether its card records a mesh membership, with no wipe pending. */
  get isMember(): boolean {
    return this.trustDisk.content !== undefined && !this.#isForgetting;
  }

  /** Whether its card records a pending wipe, which must happen before anything else. */
  get isForgetting(): boolean {
    return this.#isForgetting;
  }

  /** Whether it is a member with a normally running process. */
  get isRunning(): boolean {
    return this.state === "running" && this.gone === undefined && !this.isRogue;
  }

  /** Whether a process should run here, and none does. */
  get isToStart(): boolean {
    return this.state === "off" && this.#isSwitchedOn && !this.isForgotten;
  }

  /** Current time on the world's monotonic clock. */
  worldMs(): number {
    return this.#world.clock.monotonic();
  }

  /** Counts the starts, as the file `boot-epoch` of a peer does. */
  nextBootEpoch(): number {
    this.#bootEpoch += 1;
    return this.#bootEpoch;
  }

  saveBootEpoch(epoch: number): void {
    this.#bootEpoch = epoch;
  }

  /**
   * Starts a member or an unclaimed peer, depending on the disk. A member is `running` once all its services are. If the
   * start fails, the process exits at once and `failure` says why.
   */
  start(): void {
    if (this.state !== "off" || this.isForgotten) return;
    this.#isSwitchedOn = true;
    this.failure = undefined;
    if (this.isForgetting) this.#forget();
    else if (this.isMember) this.#startMember();
    else this.#startUnclaimed();
  }

  #startMember(): void {
    this.state = "starting";
    let peer: RunningPeer;
    try {
      peer = composePeer(this, this.#context);
    } catch (error) {
      this.#fail(error);
      return;
    }
    this.peer = peer;
    startAll(peer.services, new AbortController().signal).then(
      () => {
        if (this.peer !== peer || this.state !== "starting") return;
        this.state = "running";
        if (this.isForgetting) this.stop();
      },
      (error: unknown) => {
        if (this.peer === peer) this.#fail(error);
      },
    );
  }

  #startUnclaimed(): void {
    const unclaimed = composeUnclaimed(this, this.#context);
    this.unclaimed = unclaimed;
    this.state = "unclaimed";
    this.#trace("waits to be enrolled");
    const isOver = () => this.unclaimed !== unclaimed;
    startAll(unclaimed.services, new AbortController().signal).catch((error: unknown) => {
      if (!isOver()) this.#fail(error);
    });
    void unclaimed.node.enrolled.then(async ({ by }) => {
      if (isOver()) return;
      this.#trace(`was admitted by ${by}`);
      await stopAll(unclaimed.services);
      if (isOver()) return;
      unclaimed.silence(true);
      this.kill();
      this.start();
    });
  }

  /** Like SIGTERM: it is off once it has notified the others and closed everything. @param options.comesBack a planned restart */
  stop({ comesBack = false } = {}): void {
    const { peer } = this;
    if (peer === undefined || this.state !== "running") return;
    this.state = "stopping";
    if (comesBack) peer.core.beforeStop({ comesBack });
    void peer.core
      .farewell("simulated")
      .then(() => stopAll(peer.services))
      .catch((error: unknown) => {
        this.failure ??= error;
      })
      .then(() => {
        if (this.peer !== peer) return;
        this.kill();
        if (this.isForgetting) this.start();
      });
  }

  /** Like SIGKILL: it notifies nobody, and only the kernel closes anything. */
  kill(): void {
    this.#world.hub.kill(this.id);
    this.disk.kill();
    this.#end();
    this.guard?.losePeer();
  }

  /** Cuts the power, without notifying anyone. */
  powerOff(): void {
    this.#world.hub.powerOff(this.id);
    this.disk.cutPower();
    this.guard?.powerOff();
    this.#end();
    this.onPowerOff();
    this.clock.reboot({ wallMs: this.clock.now() });
  }

  /** As on SIGSTOP. */
  pause(): void {
    if (this.state !== "running") return;
    this.#world.hub.pause(this.id);
    this.state = "paused";
    this.onPause();
  }

  resume(): void {
    if (this.state !== "paused") return;
    this.state = "running";
    this.#world.hub.resume(this.id);
  }

  /** An image of all persistent state. */
  image(): CardImage {
    return {
      disk: this.disk.snapshot(),
      trust: this.trustDisk.content,
      isForgetting: this.#isForgetting,
      bootEpoch: this.#bootEpoch,
    };
  }

  /** Puts an image back; the machine has to be off. */
  restore(image: CardImage): void {
    this.guard?.powerOff();
    this.disk.restore(image.disk);
    this.trustDisk.restore(image.trust);
    this.#isForgetting = image.isForgetting;
    this.#bootEpoch = image.bootEpoch;
  }

  /** Wipes its data, as a peer does when it is no longer a member. */
  wipe(): void {
    if (!this.isRogue) this.#isForgetting = true;
  }

  onGone(reason: "left" | "revoked"): void {
    if (this.isRogue) return;
    this.#trace(`is gone: ${reason}`);
    this.stop();
  }

  /** The next life of the machine has another identity. */
  #forget(): void {
    this.isForgotten = true;
    const { name } = this.#world.addMachine();
    this.#trace(`has forgotten everything, and goes on as ${name}`);
  }

  #trace(what: string): void {
    this.#world.trace.add(this.worldMs(), `${this.name} ${what}`);
  }

  #fail(error: unknown): void {
    this.failure = error;
    const text = error instanceof Error ? error.message : String(error);
    this.#trace(`does not start: ${text}`);
    this.kill();
  }

  #end(): void {
    this.trustDisk.kill();
    this.things.processEnded();
    this.#world.processEnded(this);
    this.unclaimed?.silence(false);
    this.unclaimed = undefined;
    this.peer = undefined;
    this.state = "off";
  }
}
