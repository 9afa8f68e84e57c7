import { describe, expect, it } from "vitest";
import { PinHistory } from "./pin-history.ts";

describe("a grant that is reported after another one", () => {
  function heldUntilMs(late: object, known: object) {
    const history = new PinHistory({ clock: { monotonic: () => 3_000 } } as never);
    const story = history.story({ name: "owner" } as never, 17);
    const life = { isStillOn: () => true, isRebooted: () => false };
    const grant = (terms: object, sentMs: number, answeredMs: number) =>
      history.granted(
        story,
        { ttlMs: null, watchdogMs: null, ...terms } as never,
        { sentMs, answeredMs, life } as never,
        true,
      );
    grant({ id: "known", ...known }, 2_000, 2_100);
    return grant({ id: "late", token: "1.2", ...late }, 1_000, 3_000).heldUntilMs;
  }

  it("is held until its successor asked to preempt it", () => {
    expect(heldUntilMs({ preemptible: true }, { token: "1.3", preemptAskedMs: 2_000 })).toBe(2_000);
  });

  it.each([
    ["it is not preemptible", { preemptible: false }, { token: "1.3", preemptAskedMs: 2_000 }],
    ["its successor did not ask to preempt", { preemptible: true }, { token: "1.3" }],
    ["only its predecessor asked to preempt", { preemptible: true }, { token: "1.1", preemptAskedMs: 2_000 }],
  ])("is still held if %s", (_name, late, known) => {
    expect(heldUntilMs(late, known)).toBe(Number.POSITIVE_INFINITY);
  });
});
