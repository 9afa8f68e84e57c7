import { afterEach, beforeEach, describe } from "vitest";
import { describeCalls } from "./gpio/calls.ts";
import { describeEdges } from "./gpio/edges.ts";
import { GpioBench, type GpioUnderTest } from "./gpio/gpio-bench.ts";
import { describeInputs } from "./gpio/inputs.ts";
import { describeLines } from "./gpio/lines.ts";
import { describeOutputs } from "./gpio/outputs.ts";

/**
 * Contract tests for every `GpioDriver` adapter.
 *
 * @param options `areExclusive` is false if nothing prevents two programs from using the same line
 */
export function describeGpioDriverContract(
  name: string,
  make: () => Promise<GpioUnderTest>,
  options: { readonly areExclusive: boolean } = { areExclusive: true },
): void {
  describe(`${name} as a GpioDriver`, () => {
    const bench = new GpioBench(make);
    beforeEach(() => bench.setUp());
    afterEach(() => bench.tearDown());

    describeOutputs(bench);
    describeInputs(bench);
    describeEdges(bench);
    describeLines(bench, options);
    describeCalls(bench);
  });
}
