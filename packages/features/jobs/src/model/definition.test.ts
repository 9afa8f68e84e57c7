import { describe, expect, it } from "vitest";
import { jobSpecSchema } from "../contract/spec.ts";
import { parseJob } from "./definition.ts";

const safeTransactions = { "spi-0.0": { transfers: [{ bytes: [0] }] } };
const paths = { deviceFiles: ["/dev/i2c-1", "/dev/cec0"], serialPorts: ["/dev/ttyUSB0"] };

function jobWith(spec: object, others: object = {}) {
  return {
    ...{ id: "pump", revision: 1, state: "active", targets: [], custodians: [], submittedBy: "ada" },
    ...{ submittedAtMs: 1, expiresAtMs: null, correlationId: "correlation-1", ...others },
    spec: { ...jobSpecSchema.parse({ command: ["pump"], service: true }), name: "pump", ...spec },
  };
}

const signedAs = (job: object) => ({ text: JSON.stringify(job), signature: "" });

describe("a job's signed text", () => {
  const needs = { devices: ["spi-0.0"], safeTransactions, labels: "room=garden,pump", ...paths };
  const job = jobWith({ env: { A: "b" }, needs, role: "operator" }, { isNamed: true });

  it("is read as it was written", () => {
    expect(parseJob(signedAs(job))).toStrictEqual({ ...job, signed: signedAs(job) });
  });

  it("is unwrapped if it was stored with fields in its variables and labels", () => {
    const env = {
      A: "b",
      PICTL_SAFE_TRANSACTIONS: JSON.stringify(safeTransactions),
      PICTL_JOB_IS_NAMED: "true",
      PICTL_DEVICE_FILES: "/dev/i2c-1 /dev/cec0",
      PICTL_SERIAL_PORTS: "/dev/ttyUSB0",
    };
    const labels =
      "room=garden,pump,needs-upgrade-for-device-files,needs-upgrade-for-serial-ports,needs-upgrade-for-role=operator";
    const signed = signedAs(jobWith({ env, needs: { devices: ["spi-0.0"], labels } }));
    expect(parseJob(signed)).toStrictEqual({ ...job, signed });
  });

  it.each([
    ["needs-upgrade-for-role=operator", {}, { role: "operator" }],
    [
      "needs-upgrade-for-serial-ports",
      { PICTL_SERIAL_PORTS: "/dev/serial0" },
      { needs: { serialPorts: ["/dev/serial0"] } },
    ],
  ])("needs no label once %s is unwrapped", (labels, env, plain) => {
    expect(parseJob(signedAs(jobWith({ env, needs: { labels } }))).spec).toStrictEqual(jobWith(plain).spec);
  });
});

it.each([
  ["a device that it does not reserve", { safeTransactions }],
  [
    "the wrong type of bus",
    { devices: ["i2c-1:0x20"], safeTransactions: { "i2c-1:0x20": safeTransactions["spi-0.0"] } },
  ],
])("rejects a job with a transaction for %s", (_what, needs) => {
  expect(jobSpecSchema.safeParse({ needs }).error?.issues[0]?.path).toContain("safeTransactions");
});
