import type { ReadonlyDocument } from "@pi-controller/document";
import type { OldCardPart } from "@pi-controller/feature/old-card";
import { devicesCollection } from "../../../packages/features/devices/src/records.ts";
import { rulesCollection } from "../../../packages/features/rules/src/published.ts";
import type { FeatureParts } from "../../../peer/src/member/core.ts";
import type { SimulatedMachine } from "../world/simulated-machine.ts";
import type { World } from "../world/world.ts";
import type { NodeEvent } from "./model/events.ts";

/** A file that is set only in an image, and so shows that the image was written back. */
const MARKER = "image-marker";

/** Follows a machine's card through the fault `old-disk`, and checks that the node finds out in time. */
export class WatchedCard {
  /** The node's latest stop, as of when its outputs were last free. */
  lastStopAt: string | undefined;
  readonly part: OldCardPart = {
    name: "simulation",
    collections: [devicesCollection, rulesCollection],
    applyNewerCopy: async (copy) => {
      const switches = copy.all(devicesCollection).filter(({ isMissing }) => isMissing !== true);
      this.#unnoticed = undefined;
      this.#note({
        type: "newer-copy",
        switches: Object.fromEntries(
          switches.map(({ name, settings: { kind: _kind, ...rest } }) => [name, rest]),
        ),
        protections: switches.flatMap(({ name, protection }) => (protection ? { name, ...protection } : [])),
        rules: copy.all(rulesCollection).flatMap(({ spec: { enabled, ...spec } }) => (enabled ? [spec] : [])),
      });
    },
  };
  readonly #world: World;
  readonly #machine: SimulatedMachine;
  readonly #note: (event: NodeEvent) => void;
  /** Of the running or the last process. */
  #document: ReadonlyDocument | undefined;
  #image: { readonly lastStopAt: string | undefined; readonly definitions: string } | undefined;
  /** The definitions that an image has replaced, until the node learns that there are newer ones. */
  #unnoticed: string | undefined;

  constructor(world: World, machine: SimulatedMachine, note: (event: NodeEvent) => void) {
    this.#world = world;
    this.#machine = machine;
    this.#note = note;
  }

  /** Call it right before an image is made. @returns false if the last one is still to be written back */
  prepareImage(): boolean {
    if (this.#image !== undefined) return false;
    this.#image = { lastStopAt: this.lastStopAt, definitions: definitionsIn(this.#document) };
    this.#note({ type: "card-copied" });
    this.#mark(1);
    this.#world.clock.setTimer(() => this.#mark(0), 0);
    return true;
  }

  onStart({ documents }: Pick<FeatureParts, "documents">): void {
    const latest = definitionsIn(this.#document);
    this.#document = documents.own;
    this.#unnoticed = undefined;
    if (this.#image === undefined || this.#machine.disk.files.read(MARKER)[0] !== 1) return;
    this.#mark(0);
    this.#note({ type: "card-restored" });
    this.lastStopAt = this.#image.lastStopAt;
    if (latest !== this.#image.definitions && this.#isKnownToOthers(latest)) this.#unnoticed = latest;
    this.#image = undefined;
  }

  /** Call it when the node begins to drive its outputs. A stopped one drives none, and need not wait for the others. */
  onReady({ isStopped }: { readonly isStopped: boolean }): void {
    if (this.#unnoticed === undefined || isStopped || !this.#isKnownToOthers(undefined)) return;
    const text = `${this.#machine.name} drives the outputs of an old card, although the others have newer definitions`;
    this.#world.violation("outputs", text);
  }

  /** Whether all other machines run, can be reached, and have these definitions, if any are given. */
  #isKnownToOthers(definitions: string | undefined): boolean {
    const { hub, machines } = this.#world;
    const { id } = this.#machine;
    const others = machines.filter((other) => other !== this.#machine);
    const knows = ({ id: otherId, isRunning, peer }: SimulatedMachine): boolean =>
      isRunning &&
      hub.links.open(id, otherId) &&
      hub.links.open(otherId, id) &&
      (definitions === undefined || definitionsIn(peer?.core.documents.node(id)) === definitions);
    return others.length > 0 && others.every(knows);
  }

  #mark(byte: number): void {
    const { files } = this.#machine.disk;
    files.write(MARKER, Uint8Array.of(byte));
    files.sync(MARKER);
  }
}

function definitionsIn(document: ReadonlyDocument | undefined): string {
  const devices = document?.collection(devicesCollection).all() ?? [];
  const rules = document?.collection(rulesCollection).all() ?? [];
  return [...devices.map(({ id, revision }) => `${id}.${revision}`), ...rules.map(({ revision }) => revision)]
    .sort()
    .join();
}
