import { writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  bearer,
  claimMesh,
  createJoinToken,
  type MeshAccess,
  setupCodeIn,
} from "../../../scripts/mesh-setup.ts";
import type { Ethernet } from "../../support/namespaces.ts";
import { waitFor } from "../../support/wait.ts";
import { FleetPeer } from "./fleet-peer.ts";

const POLL_MS = 1_000;
/** Reading a hundred logs takes a noticeable share of the machine. */
const SLOW_POLL_MS = 5_000;

/** Real peers on one Ethernet, which find each other by multicast DNS and join with one token. */
export class Fleet {
  readonly members: FleetPeer[] = [];
  readonly #started: FleetPeer[] = [];
  readonly #ethernet: Ethernet;
  readonly #directory: string;
  #access: MeshAccess | undefined;

  constructor(ethernet: Ethernet, directory: string) {
    this.#ethernet = ethernet;
    this.#directory = directory;
  }

  /**
   * Founds a mesh, and plugs in peers until it has `size` members or the time is over. Peers that have not joined by then are killed.
   *
   * @param atOnce how many peers may be joining at the same time
   */
  async form(size: number, atOnce: number, withinMs: number): Promise<void> {
    const endMs = performance.now() + withinMs;
    const founder = this.#plugIn();
    const code = await setupCodeIn(founder.dataDirectory);
    this.#access = await claimMesh(founder.ask, { code, meshName: "fleet" });
    writeFileSync(join(this.#directory, "login.json"), JSON.stringify(this.#access), { mode: 0o600 });
    const joinToken = await createJoinToken(founder.ask, this.#access);
    this.members.push(founder);
    const addPeers = async () => {
      while (this.#started.length < size && performance.now() < endMs) await this.#add(joinToken, endMs);
    };
    await Promise.all(Array.from({ length: atOnce }, addPeers));
  }

  /** @returns whether every member saw all others alive in time */
  converges(withinMs: number): Promise<boolean> {
    const isWhole = () => this.members.every((peer) => peer.aliveCount() === this.members.length - 1);
    return waitFor("all see all", isWhole, { withinMs, everyMs: SLOW_POLL_MS }).catch(() => false);
  }

  /** How often the members' current processes have logged this state of another. */
  count(state: "suspect" | "dead"): number {
    return this.members.flatMap((peer) => peer.changes()).filter((change) => change.state === state).length;
  }

  /** Sends JSON as the admin. @returns the answer's body @throws for an error status */
  async send<Answer>(peer: FleetPeer, method: string, route: string, input?: object): Promise<Answer> {
    const headers = { "content-type": "application/json", ...(this.#access && bearer(this.#access)) };
    const request = { method, headers, ...(input && { body: JSON.stringify(input) }) };
    const { status, body } = await peer.ask(`/api/v2${route}`, request);
    if (status >= 300) throw new Error(`${method} ${route} at ${peer.name}: ${JSON.stringify(body)}`);
    return body as Answer;
  }

  async kill(): Promise<void> {
    await Promise.all(this.#started.map((peer) => peer.kill()));
  }

  async #add(joinToken: string, endMs: number): Promise<void> {
    const startedMs = performance.now();
    const peer = this.#plugIn(joinToken);
    const patience = { withinMs: endMs - startedMs, everyMs: POLL_MS };
    const hasJoined = await waitFor("it joins", () => peer.aliveCount() > 0, patience).catch(() => false);
    if (hasJoined) this.members.push(peer);
    else await peer.kill();
    const seconds = ((performance.now() - startedMs) / 1000).toFixed(0);
    console.log(`${peer.name} ${hasJoined ? "joined" : "had not joined"} after ${seconds} s`);
  }

  #plugIn(joinToken?: string): FleetPeer {
    const name = `pi-${this.#started.length + 1}`;
    const peer = new FleetPeer(name, this.#ethernet.addHost(name), this.#directory, joinToken);
    this.#started.push(peer);
    peer.start();
    return peer;
  }
}
