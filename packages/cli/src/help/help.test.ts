import { createJoinToken } from "@pi-controller/access/contract";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { protectNode } from "@pi-controller/machine/contract";
import { releasePin, reservePin } from "@pi-controller/pins/contract";
import { describe, expect, it } from "vitest";
import { parseCommandLine } from "../command-line.ts";
import { commandName, commands } from "../commands.ts";
import { fieldsOf } from "../input/fields.ts";
import { readInput } from "../input/read-input.ts";
import type { Names } from "../input/read-value.ts";
import { run } from "../run.ts";
import { findCommand } from "../tree/find-command.ts";
import { descriptionOf } from "./describe-field.ts";
import { exampleOf } from "./examples.ts";
import { commandHelp, usageOf } from "./help.ts";
import { groupHelp } from "./lists.ts";

describe("the usage of a command", () => {
  it("shows the required arguments and their flag forms", () => {
    expect(usageOf(createJoinToken)).toBe(
      "Usage: pictl nodes join-tokens create EXPIRES-IN USES [--FLAG VALUE ...]",
    );
    expect(commandHelp(createJoinToken)).toMatch(/^ {2}USES, --uses N +How many/m);
  });

  it("lists the pin modes, and shows no value for a boolean flag", () => {
    expect(commandHelp(reservePin)).toMatch(/MODE, --mode input\|output\|[a-z0-9|]+\[,/);
    expect(commandHelp(releasePin)).toMatch(/--force {2}/);
  });

  it("replaces field names with flag names in descriptions", () => {
    const description = "It ends unless it is renewed within `ttlMs`, as `remainingMs` shows.";
    expect(commandHelp({ ...reservePin, description })).toContain(
      "renewed within --ttl, as `remainingMs` shows.",
    );
  });

  it("is shown when an argument is missing", async () => {
    const { notes, terminal } = testTerminal();
    expect(await run(["nodes", "join-tokens", "create", "--uses", "1"], { terminal, env: {} })).toBe(2);
    expect(notes.join("")).toBe(`EXPIRES-IN is missing\n${usageOf(createJoinToken)}\n`);
  });

  it("shows that a boolean argument takes yes or no", async () => {
    expect(commandHelp(protectNode)).toContain("\n  PROTECTED, --protected yes|no ");
    const { notes, terminal } = testTerminal();
    expect(await run(["nodes", "set-read-only", "kitchen"], { terminal, env: {} })).toBe(2);
    expect(notes.join("")).toContain("PROTECTED is missing: yes or no\n");
  });
});

describe("the help of every command", () => {
  it("describes every flag", () => {
    const missing = commands.flatMap((command) => {
      const { flags, positional } = fieldsOf(command);
      const undescribed = [...positional, ...flags].filter((field) => descriptionOf(field) === "");
      return undescribed.map(({ flag }) => `${command.name} ${flag}`);
    });
    expect(missing).toEqual([]);
  });

  it("has an example that pictl can parse", async () => {
    const names: Names = {
      id: async (_kind, text) => text,
      reservation: async (id) => ({ id, token: "1.1" }),
    };
    const { terminal } = testTerminal({ readInput: async () => Buffer.from("request: PEM") });
    for (const command of commands) {
      const example = exampleOf(command);
      expect(commandHelp(command)).toContain(example);
      const argv =
        example
          .replace(/ > .*/, "")
          .replace("request.yaml", "-")
          .match(/'[^']*'|"[^"]*"|\S+/g) ?? [];
      const fields = fieldsOf(command);
      const found = findCommand(argv.slice(1));
      expect(found?.command.name, example).toBe(commandName(command.name));
      const { common, flags, words } = parseCommandLine(found?.args ?? [], [
        ...fields.positional,
        ...fields.flags,
      ]);
      const input = readInput(fields, { words, flags, file: common.file }, { terminal, names, env: {} });
      await expect(input, example).resolves.toBeDefined();
    }
  });
});

it("says in the help for clusters how to upgrade one", () => {
  const [, command = ""] = /To upgrade a cluster: pictl (.*)/.exec(groupHelp(["clusters"]) ?? "") ?? [];
  expect(findCommand(command.split(" "))?.command.definition).toMatchObject({ name: "clusters.upgrade" });
});
