import { describe, expect, it } from "vitest";
import { figuresOf, tableOf } from "./report.ts";
import type { Sample } from "./samples.ts";

/** Twelve samples, one a minute. */
function samplesOf(peer: string, change: (minute: number) => Partial<Sample>): Sample[] {
  const level = {
    codeMb: 5,
    dataMb: 20,
    anonymousMb: 70,
    pssMb: 120,
    descriptors: 45,
    diskMb: { history: 3 },
  };
  return Array.from({ length: 12 }, (_, minute) => ({
    ...{ peer, minute, cpuSeconds: 5 + 3 * minute, ...level },
    ...change(minute),
  }));
}

describe("the report of a soak run", () => {
  it("shows a leak in one peer, though another peer uses more", () => {
    const leaking = samplesOf("pi-a", (minute) => ({ descriptors: 20 + minute }));
    const figures = figuresOf([...leaking, ...samplesOf("pi-b", () => ({}))]);
    expect(figures).toMatchObject({ fds: "45.0", fds_rise: "3.0", anon_mb_rise: "0.0", cpu_percent: "5.0" });
  });

  it("tells growing code from growing data", () => {
    const figures = figuresOf(samplesOf("pi-a", (minute) => ({ codeMb: minute })));
    expect(figures).toMatchObject({ heap_mb_rise: "3.0", code_mb_rise: "3.0", data_mb_rise: "0.0" });
  });

  it("does not mistake a single spike for growth", () => {
    const samples = samplesOf("pi-a", (minute) => (minute === 11 ? { anonymousMb: 140 } : {}));
    expect(figuresOf(samples)).toMatchObject({ anon_mb: "70.0", anon_mb_rise: "0.0" });
  });

  it("reports the capped logs and their caps separately from other disk use", () => {
    const samples = samplesOf("pi-a", (minute) => ({ diskMb: { history: 3, "audit.db": minute } }));
    expect(figuresOf(samples)).toMatchObject({ disk_mb: "3.0", disk_mb_rise: "0.0", logs_mb_rise: "3.0" });
    expect(tableOf(samples)).toMatch(/audit\.db +1\.00 +4\.00 +7\.00 +10\.00 +grows up to 50,000 records/);
  });
});
