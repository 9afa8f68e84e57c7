import { type Clock, Emitter, type Logger } from "@pi-controller/runtime";
import type { Edge, GpioDriver, LineFault } from "../gpio/gpio-driver.ts";
import type { GuardedDriverComponents } from "../guard/output-guard.ts";
import { expanderPinAt, firstLineOf, isExpanderLine } from "../schemas/expander.ts";
import type { Level } from "../schemas/pin.ts";
import type { ExpanderBoard } from "./expander-board.ts";
import { type ExpanderDriver, requestNameOf } from "./expander-driver.ts";

export interface WithExpandersComponents extends Pick<GuardedDriverComponents, "store"> {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly header: GpioDriver;
  /** Called when the first expander is used. */
  readonly loadDriver: () => Promise<ExpanderDriver>;
}

/**
 * Adds the lines of I/O expanders (see `expanderLine`) to the header's driver. The header's share of a call is made at once,
 * and never waits for a bus. Calls are in order for each board, but are not atomic on an expander or across boards.
 */
export function withExpanders(components: WithExpandersComponents): GpioDriver {
  const { clock, header, loadDriver, logger, store } = components;
  const onError = (error: unknown) => logger.error({ error }, "A listener of an I/O expander failed");
  const edges = new Emitter<readonly Edge[]>(onError);
  const faults = new Emitter<LineFault>(onError);
  const boards = new Map<number, Promise<ExpanderBoard>>();
  let driver: Promise<ExpanderDriver> | undefined;

  async function createBoard(line: number): Promise<ExpanderBoard> {
    const pin = expanderPinAt(line);
    if (pin === undefined) throw new RangeError(`No expander has the line ${line}`);
    driver ??= loadDriver();
    const [{ ExpanderBoard }, loaded] = await Promise.all([import("./expander-board.ts"), driver]);
    return new ExpanderBoard(
      {
        clock,
        logger,
        driver: loaded,
        onEdges: (seen) => edges.emit(seen),
        onFault: (fault) => faults.emit(fault),
      },
      { chip: pin.chip, bus: pin.bus, address: pin.address },
    );
  }

  function boardOf(line: number): Promise<ExpanderBoard> {
    const board = boards.get(firstLineOf(line)) ?? createBoard(line);
    boards.set(firstLineOf(line), board);
    return board;
  }

  /** Gives the header and each expander its share of a call. */
  async function share<Item>(
    items: readonly Item[],
    lineOf: (item: Item) => number,
    call: (target: Pick<GpioDriver, "configure" | "write">, items: readonly Item[]) => Promise<void>,
  ): Promise<void> {
    const shares = [...Map.groupBy(items, (item) => firstLineOf(lineOf(item)))];
    await Promise.all(
      shares.map(async ([first, ofBoard]) =>
        call(isExpanderLine(first) ? await boardOf(first) : header, ofBoard),
      ),
    );
  }

  return {
    name: header.name,
    get features() {
      return header.features;
    },
    start: (signal) => header.start(signal),
    async stop() {
      const stopping = [...boards.values()].map(async (board) => (await board).stop());
      boards.clear();
      await Promise.all([header.stop(), ...stopping]);
      await (await driver)?.stop();
    },
    configure: (lines) =>
      [...lines.keys()].some(isExpanderLine)
        ? share(
            [...lines],
            ([line]) => line,
            (target, configs) => target.configure(new Map(configs)),
          )
        : header.configure(lines),
    write: (levels) =>
      levels.some(({ line }) => isExpanderLine(line))
        ? share(
            levels,
            ({ line }) => line,
            (target, ofBoard) => target.write(ofBoard),
          )
        : header.write(levels),
    release: (line, leave) =>
      isExpanderLine(line)
        ? boardOf(line).then((board) => board.release(line, leave))
        : header.release(line, leave),
    read: (lines) => (lines.some(isExpanderLine) ? readMixed(lines, header, boardOf) : header.read(lines)),
    peek: (line) => header.peek(line),
    async dropInherited(spared) {
      store?.dropUnclaimed(spared.flatMap((line) => expanderPinAt(line) ?? []).map(requestNameOf));
      await header.dropInherited?.(spared);
    },
    observe(listener) {
      const subscriptions = [header.observe(listener), edges.on(listener)];
      return () => {
        for (const unsubscribe of subscriptions) unsubscribe();
      };
    },
    observeFaults: (listener) => faults.on(listener),
  };
}

async function readMixed(
  lines: readonly number[],
  header: GpioDriver,
  boardOf: (line: number) => Promise<ExpanderBoard>,
): Promise<readonly Level[]> {
  const ofHeader = lines.filter((line) => !isExpanderLine(line));
  const levels = ofHeader.length === 0 ? [] : await header.read(ofHeader);
  return Promise.all(
    lines.map(async (line) =>
      isExpanderLine(line) ? (await boardOf(line)).read(line) : (levels[ofHeader.indexOf(line)] as Level),
    ),
  );
}
