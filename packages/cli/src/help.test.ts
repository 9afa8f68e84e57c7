import { createJoinToken } from "@pi-controller/access/contract";
import { tryFirewall } from "@pi-controller/firewall/contract";
import { protectNode } from "@pi-controller/machine/contract";
import { releasePin, reservePin } from "@pi-controller/pins/contract";
import { describe, expect, it } from "vitest";
import { procedureHelp, usageOf } from "./help.ts";
import { run } from "./run.ts";
import { testTerminal } from "./testing/test-terminal.ts";

describe("the usage of a command", () => {
  it("shows what is needed, and how to type it as a flag", () => {
    expect(usageOf(createJoinToken)).toBe(
      "Usage: pictl join-tokens create EXPIRES-IN-HOURS USES [--FLAG VALUE ...]",
    );
    expect(procedureHelp(createJoinToken)).toContain("\n  USES, --uses N\n");
  });

  it("names the modes of a pin, and asks no value for what is said by a flag alone", () => {
    expect(procedureHelp(reservePin)).toMatch(/MODE, --mode input\|output\|[a-z0-9|]+\[,/);
    expect(procedureHelp(releasePin)).toMatch(/--force$/m);
  });

  it("speaks of flags where the definition speaks of fields", () => {
    expect(procedureHelp(tryFirewall)).toContain("unless the firewall is confirmed within --within-seconds,");
  });

  it("is shown when an argument is missing", async () => {
    const { notes, terminal } = testTerminal();
    expect(await run(["join-tokens", "create", "--uses", "1"], { terminal, env: {} })).toBe(2);
    expect(notes.join("")).toBe(`EXPIRES-IN-HOURS is missing\n${usageOf(createJoinToken)}\n`);
  });

  it("says how to answer yes or no", async () => {
    expect(procedureHelp(protectNode)).toContain("\n  PROTECTED, --protected yes|no ");
    const { notes, terminal } = testTerminal();
    expect(await run(["nodes", "protect", "kitchen"], { terminal, env: {} })).toBe(2);
    expect(notes.join("")).toContain("PROTECTED is missing: yes or no\n");
  });
});
