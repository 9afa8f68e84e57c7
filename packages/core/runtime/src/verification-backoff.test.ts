import { expect, it } from "vitest";
import { VirtualClock } from "./testing/virtual-clock.ts";
import { VerificationBackoff } from "./verification-backoff.ts";

it("retries a failed verification with growing delays, and eventually gives up", async () => {
  const clock = new VirtualClock();
  const items = [{ name: "early" }, { name: "late" }];
  const checkedAt: string[] = [];
  const look = () => {
    for (const item of items) {
      if (!checks.isDue(item)) continue;
      checkedAt.push(`${item.name} ${clock.monotonic() / 1_000}`);
      checks.failed(item);
    }
  };
  const checks = new VerificationBackoff({ clock, onRetryDue: look });
  const late = items.splice(1);
  look();
  await clock.advance(5_000);
  items.push(...late);
  look();
  await clock.advance(40_000);
  expect(checkedAt).toEqual(["early 0", "late 5", "early 10", "late 15", "early 30", "late 35"]);
  await clock.advance(24 * 3_600_000);
  expect(checkedAt).toHaveLength(20);
  // A record that has changed is a new one.
  items.push({ name: "changed" });
  look();
  checks.stop();
  await clock.advance(24 * 3_600_000);
  expect(checkedAt).toHaveLength(21);
});
