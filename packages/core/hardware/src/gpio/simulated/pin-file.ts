import type { Level } from "../../schemas/pin.ts";
import {
  type WatchedFile,
  type WatchedFileComponents,
  type WatchedFileOptions,
  watchedFile,
} from "../../simulated/watched-file.ts";
import type { SimulatedPins } from "./simulated-gpio.ts";

export interface PinFileComponents extends WatchedFileComponents {
  readonly pins: SimulatedPins;
}

const READ_DELAY_MS = 200;
const MAX_BYTES = 8_192;

/**
 * Lets another process control a simulated header's wires through a text file. Each setting applies while it is in the
 * file. If the file is missing or empty, all wires float.
 */
export function pinFile(
  components: PinFileComponents,
  { file }: Pick<WatchedFileOptions, "file">,
): WatchedFile {
  const { logger, pins } = components;
  let before = emptyScene();
  return watchedFile(components, {
    name: "simulated-pins",
    file,
    delayMs: READ_DELAY_MS,
    maxBytes: MAX_BYTES,
    onText(text) {
      const { scene, unknown } = parsePinScene(text, pins.lines);
      if (unknown.length > 0) {
        logger.warn(
          { file, unknown },
          `Ignoring invalid lines in the simulated pins file; expected lines such as ${pinSceneForms.join(", ")}`,
        );
      }
      applyPinScene(pins, before, scene);
      before = scene;
    },
  });
}

/** The complete external state of a simulated header's wires. */
export type PinScene = ReturnType<typeof emptyScene>;

function emptyScene() {
  return {
    levels: new Map<number, Level>(),
    /** Pairs of lines, lower number first, such as `17 27`. */
    wires: new Set<string>(),
    /** In Hz. */
    squares: new Map<number, number>(),
    /** In ms. */
    bounces: new Map<number, number>(),
    stuck: new Map<number, Level>(),
    failingWrites: new Set<number>(),
    losingEdges: new Set<number>(),
    taken: new Set<number>(),
  };
}

const MAX_UNKNOWN = 5;
const MAX_UNKNOWN_LENGTH = 60;
/** Already faster than the event loop can follow. */
const MAX_SQUARE_HZ = 5_000;
const MAX_BOUNCE_MS = 1_000;

export const pinSceneForms = [
  ...["GPIO17 high", "GPIO17 low", "GPIO17 float", "wire GPIO17 GPIO27", "square GPIO17 125Hz"],
  ...["bounce GPIO17 5ms", "stuck GPIO5 high", "fail write GPIO5", "lose edges GPIO17", "take GPIO5"],
] as const;

/**
 * Parses a scene with one directive per line (see `pinSceneForms`). Case is ignored and `#` starts a comment. The last
 * directive for a pin wins.
 *
 * @param lines number of lines on the header
 * @returns the scene, and the first few unrecognized lines, truncated
 */
export function parsePinScene(
  text: string,
  lines: number,
): { readonly scene: PinScene; readonly unknown: readonly string[] } {
  const scene = emptyScene();
  const unknown: string[] = [];
  for (const line of text.split("\n")) {
    const said = line.replace(/#.*/, "").trim();
    const words = said.toLowerCase().split(/\s+/).join(" ");
    if (words !== "" && !takeInto(scene, words, lines)) unknown.push(said.slice(0, MAX_UNKNOWN_LENGTH));
  }
  return { scene, unknown: unknown.slice(0, MAX_UNKNOWN) };
}

interface Match {
  readonly line: number;
  /** The other end of a wire. */
  readonly other: number;
  readonly level: Level;
  readonly amount: number;
}

const forms: readonly (readonly [RegExp, (scene: PinScene, match: Match) => boolean])[] = [
  [/^gpio(?<line>\d+) (?<level>low|high)$/, ({ levels }, { line, level }) => put(levels, line, level)],
  [/^gpio(?<line>\d+) float$/, ({ levels }, { line }) => levels.delete(line) || true],
  [
    /^wire gpio(?<line>\d+) gpio(?<other>\d+)$/,
    ({ wires }, { line, other }) =>
      line !== other && add(wires, `${Math.min(line, other)} ${Math.max(line, other)}`),
  ],
  [
    /^square gpio(?<line>\d+) (?<amount>[\d.]+) ?hz$/,
    ({ squares }, { line, amount }) => amount > 0 && amount <= MAX_SQUARE_HZ && put(squares, line, amount),
  ],
  [
    /^bounce gpio(?<line>\d+) (?<amount>[\d.]+) ?ms$/,
    ({ bounces }, { line, amount }) => amount > 0 && amount <= MAX_BOUNCE_MS && put(bounces, line, amount),
  ],
  [/^stuck gpio(?<line>\d+) (?<level>low|high)$/, ({ stuck }, { line, level }) => put(stuck, line, level)],
  [/^fail writes? gpio(?<line>\d+)$/, ({ failingWrites }, { line }) => add(failingWrites, line)],
  [/^lose edges? gpio(?<line>\d+)$/, ({ losingEdges }, { line }) => add(losingEdges, line)],
  [/^take gpio(?<line>\d+)$/, ({ taken }, { line }) => add(taken, line)],
];

function put<Value>(into: Map<number, Value>, line: number, value: Value): true {
  into.set(line, value);
  return true;
}

function add<Member>(into: Set<Member>, member: Member): true {
  into.add(member);
  return true;
}

/** @returns whether the directive was valid */
function takeInto(scene: PinScene, words: string, lines: number): boolean {
  return forms.some(([form, use]) => {
    const groups = form.exec(words)?.groups;
    if (groups === undefined) return false;
    const line = Number(groups["line"]);
    const other = Number(groups["other"] ?? line);
    if (line >= lines || other >= lines) return false;
    const level = groups["level"] === "high" ? "high" : "low";
    return use(scene, { line, other, level, amount: Number(groups["amount"]) });
  });
}

const OTHER_PROGRAM = "another-program";

/** Applies only the differences between two scenes, so an unchanged square wave keeps its phase. */
function applyPinScene(pins: SimulatedPins, before: PinScene, after: PinScene): void {
  for (const [wire, there] of changedMembers(before.wires, after.wires)) {
    const [line = 0, other = 0] = wire.split(" ").map(Number);
    if (there) pins.connect(line, other);
    else pins.disconnect(line, other);
  }
  for (const [line, times] of changedMembers(before.failingWrites, after.failingWrites)) {
    pins.failWrites(line, times ? Number.POSITIVE_INFINITY : 0);
  }
  for (const [line, times] of changedMembers(before.losingEdges, after.losingEdges)) {
    pins.loseEdges(line, times ? Number.POSITIVE_INFINITY : 0);
  }
  for (const [line, taken] of changedMembers(before.taken, after.taken)) {
    pins.take(line, taken ? OTHER_PROGRAM : null);
  }
  for (const [line, level] of changedValues(before.stuck, after.stuck)) pins.stick(line, level ?? null);
  for (const [line, durationMs] of changedValues(before.bounces, after.bounces)) {
    pins.bounce(line, durationMs ?? 0);
  }
  for (const [line, frequencyHz] of changedValues(before.squares, after.squares)) {
    pins.square(line, frequencyHz ?? 0);
    if (frequencyHz === undefined) pins.set(line, after.levels.get(line) ?? null);
  }
  for (const [line, level] of changedValues(before.levels, after.levels)) pins.set(line, level ?? null);
}

function changedMembers<Key>(before: ReadonlySet<Key>, after: ReadonlySet<Key>): [Key, boolean][] {
  return [...new Set([...before, ...after])]
    .filter((key) => before.has(key) !== after.has(key))
    .map((key) => [key, after.has(key)]);
}

function changedValues<Value>(
  before: ReadonlyMap<number, Value>,
  after: ReadonlyMap<number, Value>,
): [number, Value | undefined][] {
  const lines = new Set([...before.keys(), ...after.keys()]);
  return [...lines]
    .filter((line) => before.get(line) !== after.get(line))
    .map((line) => [line, after.get(line)]);
}
