import { manifests } from "@pi-controller/catalog/manifests";
import type { Mesh } from "@pi-controller/cli-kit";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { type DeviceValue, setDevice } from "@pi-controller/devices/contract";
import { TEST_PASSWORD, TestMesh } from "@pi-controller/feature/testing";
import { listJobs } from "@pi-controller/jobs/contract";
import type { PowerAction } from "@pi-controller/power/contract";
import type { ProcedureDefinition } from "@pi-controller/procedures";
import { locationText, MINUTE_MS } from "@pi-controller/schema";
import { listTemplates } from "@pi-controller/templates/contract";
import { vi } from "vitest";
import type * as z from "zod";
import { applyHome } from "../../../packages/cli/src/home/apply.ts";
import { addChannel } from "../../../packages/features/alerts/src/channels/channel-editor.ts";
import type { Transport } from "../../../packages/features/alerts/src/queue/transport.ts";
import { examplesOf } from "../../support/examples.ts";
import { MemoryBroker } from "../devices/memory-broker.ts";
import { Board } from "./board.ts";
import { BERLIN, type Calendar, SECOND_MS } from "./calendar.ts";
import { createFeatures, type HouseFeatures } from "./features.ts";

const PIS = ["pi-a", "pi-b"] as const;
export type Pi = (typeof PIS)[number];

/** Two Pis with the real pins, devices, history, alerts, rules and power, on a virtual clock. Times are in ms since 1970. */
export class House {
  readonly calendar: Calendar;
  readonly broker = new MemoryBroker();
  readonly boards: Readonly<Record<Pi, Board>>;
  /** The alerts that the channel has delivered. */
  readonly phone: { readonly atMs: number; readonly title: string }[] = [];
  /** The restarts and shutdowns that the Pis have begun. */
  readonly downs: { readonly atMs: number; readonly pi: string; readonly action: PowerAction }[] = [];
  /** Set it to 1 before the start if the second at which an alert arrives matters. */
  alertSlowdown = 15;
  readonly mesh: TestMesh<typeof manifests.devices, HouseFeatures>;
  readonly #agenda: { readonly atMs: number; readonly act: () => unknown }[] = [];

  /** @param startMs the Pis start ten minutes before this */
  constructor(calendar: Calendar, startMs = calendar.startMs) {
    const transport: Transport = {
      probe: async () => {},
      deliver: async (_destination, { alerts }) => {
        this.phone.push(...alerts.map(({ title }) => ({ title, atMs: this.nowMs })));
        return [];
      },
    };
    this.calendar = calendar;
    this.mesh = new TestMesh({
      manifests: [
        manifests.devices,
        manifests.pins,
        manifests.history,
        manifests.alerts,
        manifests.rules,
        manifests.power,
      ],
      startMs: startMs - 10 * MINUTE_MS,
      features: (_context, peer) => {
        peer.node.setPlace(BERLIN);
        const { name } = peer.node;
        const board = name in this.boards ? this.boards[name as Pi] : new Board(this.mesh.clock);
        const goDown = async (action: PowerAction) => this.#goDown(name, board, action);
        return createFeatures(peer, {
          alertSlowdown: this.alertSlowdown,
          board,
          broker: this.broker,
          goDown,
          transport,
        });
      },
    });
    this.boards = { "pi-a": new Board(this.mesh.clock), "pi-b": new Board(this.mesh.clock) };
  }

  get nowMs(): number {
    return this.mesh.clock.now();
  }

  /** Starts the Pis, and adds an alert channel. */
  async start(): Promise<void> {
    const { mesh } = this;
    await this.#finish(mesh.add(...PIS));
    const channel = { name: "phone", kind: "ntfy", url: "https://ntfy.invalid/house" } as const;
    await this.#finish(addChannel(mesh.peer("pi-a").features.alerts.channels, channel, mesh.caller()));
  }

  /** Does what `pictl apply` does with the home files on a recipe's page. */
  async apply(recipe: string): Promise<void> {
    const files = examplesOf([`docs/recipes/${recipe}.md`]).filter(({ savedAs }) => savedAs !== undefined);
    if (files.length === 0) throw new Error(`The recipe ${recipe} has no home file`);
    for (const { file, text } of files) await this.applyText(text, file);
  }

  async applyText(text: string, file = "home.yaml"): Promise<void> {
    const nodes = this.mesh.nodes.map(({ id, name }) => ({ id, name, membership: { state: "alive" } }));
    const answers = new Map<string, object>([
      [
        "location.export-items",
        { items: [{ item: { location: locationText(BERLIN.location) }, revision: "1" }] },
      ],
      ["time-zone.export-items", { items: [{ item: { timeZone: BERLIN.timeZone }, revision: "1" }] }],
      [listJobs.name, { items: [] }],
      [listTemplates.name, { items: [] }],
    ]);
    const mesh = {
      call: async (definition: ProcedureDefinition, input: Record<string, unknown>) =>
        answers.get(definition.name) ?? this.mesh.begin(definition, input),
      names: {
        id: async (_kind: string, name: string) => this.mesh.node(name).id,
        labels: async () => new Map(nodes.map(({ id, name }) => [id, name])),
      },
      nodes: async () => nodes,
      rights: async () => undefined,
      timeZone: async () => BERLIN.timeZone,
    } as unknown as Mesh;
    const components = { env: { PICTL_PASSWORD: TEST_PASSWORD }, mesh, terminal: testTerminal().terminal };
    const options = { dryRun: false, prune: false, yes: false };
    await this.#finish(applyHome(components, { name: file, text }, options));
  }

  /** Plans something that a person or a fault does. Such acts run one after another, and may take time. */
  plan(atMs: number, act: () => unknown): void {
    this.#agenda.push({ atMs, act });
  }

  /** Plans a change in the physical world, which waits for nothing. */
  at(atMs: number, change: () => void): void {
    this.mesh.clock.setTimer(change, atMs - this.nowMs);
  }

  everyMinute(step: () => void): void {
    const next = (atMs: number): void =>
      this.at(atMs, () => {
        step();
        next(atMs + MINUTE_MS);
      });
    next(this.calendar.startMs);
  }

  /** Carries out the plans, by default until the end of the week. */
  async live(untilMs = this.calendar.endMs): Promise<void> {
    this.plan(untilMs, () => {});
    for (const { act, atMs } of this.#agenda.splice(0).toSorted((one, other) => one.atMs - other.atMs)) {
      await this.mesh.clock.advance(Math.max(0, atMs - this.nowMs));
      await act();
    }
  }

  call<Input extends z.ZodObject, Output extends z.ZodType>(
    definition: ProcedureDefinition<Input, Output>,
    input: z.input<Input>,
  ): Promise<z.output<Output>> {
    return this.#finish(this.mesh.begin(definition, input, { at: "pi-a" }));
  }

  /** Plans a tap on a tile of pi-a's page. */
  tap(atMs: number, name: string, value: DeviceValue): void {
    this.plan(atMs, () => this.call(setDevice, { name, value }));
  }

  /** Plans a clean restart, which takes ten seconds. */
  restart(pi: Pi, atMs: number): void {
    this.plan(atMs, async () => {
      await this.#finish(this.mesh.stop(pi));
      this.boards[pi].powerOff();
    });
    this.plan(atMs + 10 * SECOND_MS, () => this.#boot(pi));
  }

  cutPower(pi: Pi, fromMs: number, toMs: number): void {
    this.plan(fromMs, () => {
      this.mesh.powerOff(pi);
      this.boards[pi].powerOff();
    });
    this.plan(toMs, () => this.#boot(pi));
  }

  /** Separates the Pis. Both still reach the internet. */
  cutLink(fromMs: number, toMs: number): void {
    this.plan(fromMs, () => this.mesh.partition(["pi-a"]));
    this.plan(toMs, () => this.mesh.heal());
  }

  /** When the alerts with this title arrived. */
  alertTimes(title: string): number[] {
    return this.phone.filter((alert) => alert.title === title).map(({ atMs }) => atMs);
  }

  /** Plans that somebody plugs in a Pi that is off. */
  plugIn(pi: Pi, atMs: number): void {
    this.plan(atMs, () => this.#boot(pi));
  }

  #goDown(pi: string, board: Board, action: PowerAction): void {
    this.downs.push({ pi, action, atMs: this.nowMs });
    this.at(this.nowMs + 10 * SECOND_MS, () => {
      this.mesh.powerOff(pi);
      board.powerOff();
    });
    if (action === "restart") this.at(this.nowMs + 40 * SECOND_MS, () => void this.mesh.start(pi));
  }

  /** Like `live`, but in small steps, so that code that the Pis load on demand arrives in time. */
  async pass(durationMs: number): Promise<void> {
    await this.live(Math.max(this.nowMs, ...this.#agenda.map(({ atMs }) => atMs)));
    for (const endMs = this.nowMs + durationMs; this.nowMs < endMs;) {
      await vi.dynamicImportSettled();
      await this.mesh.clock.advance(Math.min(SECOND_MS, endMs - this.nowMs));
    }
  }

  async #boot(pi: Pi): Promise<void> {
    await this.#finish(this.mesh.start(pi));
    // Devices and rules go on loading code after the start.
    const endMs = this.nowMs + 20 * SECOND_MS;
    await this.#until(() => this.nowMs >= endMs);
  }

  async #finish<Result>(work: Promise<Result>): Promise<Result> {
    const progress = { isSettled: false };
    void Promise.allSettled([work]).then(() => Object.assign(progress, { isSettled: true }));
    await this.#until(() => progress.isSettled);
    return work;
  }

  /** No virtual time passes during an import, so that a slow machine cannot cause a timeout. */
  async #until(holds: () => boolean): Promise<void> {
    for (const endMs = this.nowMs + MINUTE_MS; !holds();) {
      if (this.nowMs > endMs) throw new Error("Still waiting after a minute");
      await vi.dynamicImportSettled();
      await this.mesh.clock.advance(100);
    }
  }
}
