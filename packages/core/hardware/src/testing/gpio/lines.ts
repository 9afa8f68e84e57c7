import { describe, expect, it } from "vitest";
import { idleInput } from "../../gpio/gpio-driver.ts";
import { type GpioBench, input, output } from "./gpio-bench.ts";

const NO_SUCH_LINE = 300;

/** Tests for acquiring, reconfiguring and releasing lines. */
export function describeLines(bench: GpioBench, { areExclusive }: { readonly areExclusive: boolean }): void {
  const { configure, levels, move } = bench;

  describe("lines", () => {
    it("can be reconfigured repeatedly", async () => {
      const { driver, a, b } = bench;
      await configure([a, output("high")], [b, output("high")]);
      await configure([a, input()]);
      await move(a, "low");
      expect(await driver.read([a])).toEqual(["low"]);
      await configure([a, output("low", { activeLow: true })], [b, output("low")]);
      expect(await levels(a, b)).toEqual(["high", "low"]);
      await driver.write([{ line: b, level: "high" }]);
      expect(await levels(a, b)).toEqual(["high", "high"]);
    });

    it("are unaffected when others from the same call are reconfigured or released", async () => {
      const { driver, a, b, c, d } = bench;
      await configure([a, output("high")], [b, output("high")], [c, output("high")], [d, output("high")]);
      await driver.release(a, "input");
      await configure([b, input()]);
      expect(await levels(c, d)).toEqual(["high", "high"]);
      await driver.write([{ line: c, level: "low" }]);
      expect(await levels(c, d)).toEqual(["low", "high"]);
    });

    it("follow their wires again when they are released as inputs", async () => {
      const { driver, a } = bench;
      await configure([a, output("high")]);
      await driver.release(a, "input");
      await move(a, "low");
      expect(await levels(a)).toEqual(["low"]);
      await move(a, "high");
      expect(await levels(a)).toEqual(["high"]);
    });

    describe.each([
      ["up", (line: number) => line <= 8],
      ["down", (line: number) => line > 8],
    ] as const)("that are pulled %s at power-up", (pull, isPulledSo) => {
      const level = pull === "up" ? "high" : "low";
      const away = pull === "up" ? "low" : "high";
      const lineOf = () => {
        const line = bench.subject.lines.find(isPulledSo);
        if (line === undefined)
          throw new Error(`The contract needs a line that is pulled ${pull} at power-up`);
        return line;
      };

      it.each([
        ["an output", output(away)],
        ["an input without a pull", input()],
        ["an input with the other pull", input({ pull: pull === "up" ? "down" : "up" })],
      ])("return to that pull when released after being %s", async (_, before) => {
        const line = lineOf();
        await configure([line, before]);
        await bench.subject.drive(line, null);
        await bench.driver.release(line, "input");
        expect(await levels(line)).toEqual([level]);
      });

      it("return to that pull as idle inputs", async () => {
        const line = lineOf();
        await configure([line, output(away)]);
        await bench.subject.drive(line, null);
        await configure([line, idleInput]);
        expect(await levels(line)).toEqual([level]);
      });

      it("keep that pull when a call that configures several lines fails", async () => {
        const line = lineOf();
        await bench.subject.drive(line, null);
        await expect(configure([line, input()], [NO_SUCH_LINE, output("high")])).rejects.toThrow();
        await expect(configure([NO_SUCH_LINE, output("high")], [line, output(away)])).rejects.toThrow();
        expect(await levels(line)).toEqual([level]);
      });
    });

    it("that are free can be peeked at, unlike those that are held", async () => {
      const { driver, a, b } = bench;
      await configure([a, output("high")]);
      await move(b, "high");
      expect([await driver.peek(a), await driver.peek(b)]).toEqual([null, "high"]);
      await move(b, "low");
      expect(await driver.peek(b)).toBe("low");
      await configure([b, input()]);
    });

    it("can be reused after a release, and released when not held", async () => {
      const { driver, a, b } = bench;
      await configure([a, output("high")]);
      await driver.release(a, "as-is");
      await driver.release(a, "as-is");
      await driver.release(b, "input");
      await expect(driver.read([a])).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
      await configure([a, output("low")]);
      expect(await levels(a)).toEqual(["low"]);
    });

    it("that are not set up can be neither read nor written", async () => {
      const { driver, a, b } = bench;
      await configure([a, output("low")]);
      const refused = {
        code: "FAILED_PRECONDITION",
        message: expect.stringContaining(`GPIO${b}`),
      };
      await expect(driver.read([a, b])).rejects.toMatchObject(refused);
      const write = driver.write([
        { line: a, level: "high" },
        { line: b, level: "high" },
      ]);
      await expect(write).rejects.toMatchObject(refused);
      expect(await levels(a)).toEqual(["low"]);
    });

    it("that do not exist fail the whole call as out of range", async () => {
      const { driver, a, b } = bench;
      await configure([a, output("high")]);
      const change = configure([a, output("low")], [b, output("high")], [NO_SUCH_LINE, input()]);
      await expect(change).rejects.toMatchObject({
        code: "OUT_OF_RANGE",
        message: expect.stringContaining(`GPIO${NO_SUCH_LINE}`),
      });
      expect(await levels(a)).toEqual(["high"]);
      await expect(driver.read([b])).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    });

    if (!areExclusive) return;
    it("held by another program fail the whole call with that program's name", async () => {
      const { driver, a, b, c, subject } = bench;
      const other = await subject.takeElsewhere?.(c);
      if (other === undefined) throw new Error("The contract needs another program");
      await configure([a, output("high")]);
      const change = configure([a, output("low")], [b, output("high")], [c, input()]);
      await expect(change).rejects.toMatchObject({
        code: "FAILED_PRECONDITION",
        message: expect.stringMatching(new RegExp(`GPIO${c}\\b.*${other.consumer}`)),
      });
      expect(await levels(a)).toEqual(["high"]);
      await expect(driver.read([b])).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
      await other.release();
      await configure([c, output("high")]);
      expect(await levels(c)).toEqual(["high"]);
    });
  });
}
