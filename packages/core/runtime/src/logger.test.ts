import { describe, expect, it } from "vitest";
import { LogLimiter, limitedLogger, silentLogger } from "./logger.ts";
import { VirtualClock } from "./testing/virtual-clock.ts";

describe("LogLimiter", () => {
  it("logs one message of each kind per period, with the number suppressed", async () => {
    const clock = new VirtualClock();
    const limiter = new LogLimiter(clock, 60_000);
    const logged: string[] = [];
    const log = (kind: string) =>
      limiter.limit(kind, (suppressed) => void logged.push(`${kind} ${suppressed}`));
    for (const kind of ["a", "a", "b", "a"]) log(kind);
    await clock.advance(60_000);
    log("a");
    expect(logged).toEqual(["a 0", "b 0", "a 2"]);
  });
});

describe("limitedLogger", () => {
  it("logs each message once per period, with the number suppressed", async () => {
    const clock = new VirtualClock();
    const written: unknown[] = [];
    const logger = {
      ...silentLogger,
      warn: (fields: object, message: string) => written.push([message, fields]),
    };
    const limited = limitedLogger({ clock, logger }, 60_000);
    limited.warn({ from: "a" }, "Too much");
    limited.warn({ from: "b" }, "Too much");
    limited.warn({ from: "b" }, "Too little");
    await clock.advance(60_000);
    limited.warn({ from: "c" }, "Too much");
    expect(written).toEqual([
      ["Too much", { from: "a", suppressed: 0 }],
      ["Too little", { from: "b", suppressed: 0 }],
      ["Too much", { from: "c", suppressed: 1 }],
    ]);
  });
});
