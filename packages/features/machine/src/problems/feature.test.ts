import { type Finding, isProblem, isUndecided } from "@pi-controller/feature/problems";
import type { MetricsSample, OwnCertificateView, StorageProblem } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { machineProblemsFeature } from "./feature.ts";
import type { Wear } from "./storage.ts";

const HEALTHY: MetricsSample = {
  time: new Date(0).toISOString(),
  uptimeSeconds: 1,
  cpuUsage: 0,
  load: [0, 0, 0],
  memoryUsedBytes: 1,
  memoryTotalBytes: 2,
  diskUsedBytes: 50,
  diskTotalBytes: 100,
  temperatureCelsius: 50,
  throttling: null,
  underVoltage: false,
  network: [],
  processMemoryBytes: 1,
};

class Pi {
  nowMs = 0;
  storage: StorageProblem | null = null;
  certificates: OwnCertificateView[] = [];
  wear: Wear = { state: "good", summary: "" };
  readonly feature = machineProblemsFeature(
    {
      clock: { monotonic: () => this.nowMs },
      nodes: { self: "id", nameOf: () => "a" },
      timeZone: () => "UTC",
    },
    {
      storageProblem: () => this.storage,
      ownCertificates: () => this.certificates,
      wear: { current: async () => this.wear },
    },
  );

  /** Takes these samples, half a minute apart. */
  measure(...samples: Partial<MetricsSample>[]): this {
    for (const sample of samples) {
      this.nowMs += 30_000;
      this.feature.onMetricsSample?.({ ...HEALTHY, ...sample });
    }
    return this;
  }

  get findings(): readonly Finding[] {
    return this.feature.problems?.current?.() ?? [];
  }

  get titles(): string[] {
    return this.findings.filter(isProblem).map(({ title }) => title);
  }

  get recoveries(): string[] {
    return this.findings.flatMap((each) => ("recovery" in each ? each.recovery : []));
  }
}

describe("the machine's measurements", () => {
  const dip = [{ underVoltage: true }, {}, {}];

  it.each(["voltage", "temperature", "disk"])("leave the %s undecided until the first sample", (key) => {
    expect(isUndecided(key, new Pi().findings)).toBe(true);
    expect(isUndecided(key, new Pi().measure({}).findings)).toBe(false);
  });

  it("report overheating until the machine is well below the limit", () => {
    const pi = new Pi().measure({ temperatureCelsius: 82 }, { temperatureCelsius: 77 });
    expect(pi.findings.filter(isProblem)).toMatchObject([{ title: "a is too hot", text: "It is at 77 °C." }]);
    expect(pi.measure({}).recoveries).toContain("a has cooled down");
  });

  it("report under-voltage that was already there at the start", () => {
    expect(new Pi().measure({ underVoltage: true }).titles).toEqual(["a has under-voltage"]);
  });

  it("count three voltage dips as one problem that lasts ten minutes", () => {
    const pi = new Pi();
    expect(pi.measure(...dip, ...dip).titles).toEqual([]);
    expect(pi.measure(...dip).titles).toEqual(["a has under-voltage"]);
    pi.nowMs += 10 * 60_000;
    expect(pi.recoveries).toContain("a no longer has under-voltage");
  });

  it.each([
    [[90], true],
    [[95, 87], true],
    [[95, null], true],
    [[95, 50, 87], false],
  ])("judge a disk whose usage was %j percent as nearly full: %s", (percentages, isFull) => {
    const pi = new Pi().measure(...percentages.map((diskUsedBytes) => ({ diskUsedBytes })));
    expect(pi.titles).toEqual(isFull ? ["The disk on a is nearly full"] : []);
  });
});

it("reports a read-only card although it has free space", () => {
  const pi = new Pi().measure({});
  pi.storage = "read-only";
  expect(pi.titles).toEqual(["a cannot save changes"]);
  pi.storage = null;
  expect(pi.recoveries).toContain("a can save changes again");
});

it.each([
  ["near-end", 1],
  ["wears-fast", 1],
  ["good", 0],
  ["unknown", 0],
] as const)("gives a disk whose wear is %s %i problems", async (state, count) => {
  const pi = new Pi();
  pi.wear = { state, summary: "" };
  expect(await pi.feature.problems?.onRequest?.()).toHaveLength(count);
});

describe("a node's own certificate", () => {
  const SUBJECT = "The certificate for pi.example.org on a";
  const problem = { message: "The key file is empty.", fix: "Copy it again." };

  function piWith(changes: Partial<OwnCertificateView>): Pi {
    const pi = new Pi();
    const validity = { notBefore: HEALTHY.time, notAfter: HEALTHY.time };
    const served = { names: ["pi.example.org"], issuer: "Test", fingerprint: "AB", ...validity };
    const files = { certFile: "/cert.pem", keyFile: "/key.pem" };
    pi.certificates = [{ ...files, state: "valid", served, problem: null, ...changes }];
    return pi;
  }

  it.each([
    ["expiring", "warning", `${SUBJECT} expires soon`],
    ["expired", "critical", `${SUBJECT} has expired`],
  ] as const)("is reported with its date when it is %s", (state, severity, title) => {
    const text = expect.stringContaining("valid until 1970-01-01");
    expect(piWith({ state }).findings.filter(isProblem)).toMatchObject([{ severity, title, text }]);
  });

  it("ends both alerts once it is renewed", () => {
    const titles = [`${SUBJECT} has been renewed`, `${SUBJECT} is valid again`];
    expect(piWith({}).recoveries).toEqual(expect.arrayContaining(titles));
  });

  it("is reported with the fix when it cannot be loaded", () => {
    expect(piWith({ problem }).findings.filter(isProblem)).toMatchObject([
      { title: "a cannot load the certificate /cert.pem", remedy: expect.stringContaining(problem.fix) },
    ]);
  });

  it.each(["expired", "not-yet-valid", "not-loaded"] as const)(
    "does not count as renewed when it is %s",
    (state) => {
      expect(isUndecided("certificate expiring /cert.pem", piWith({ state }).findings)).toBe(true);
    },
  );
});
