import { describe, expect, it } from "vitest";
import { commandName, commands } from "./commands.ts";
import { commonOptions } from "./common-options.ts";
import { fieldsOf } from "./input/fields.ts";

describe("a command", () => {
  it("has a verb that is not a synonym of a standard verb", () => {
    const names = commands.map(({ name }) => commandName(name));
    expect(names.filter((name) => / (add|end|issue|put|register|remove|show|write)$/.test(name))).toEqual([]);
  });

  it("has no flag that clashes with a global flag", () => {
    const common = new Set(Object.keys(commonOptions));
    const flags = commands.flatMap((procedure) => {
      const { flags: others, positional } = fieldsOf(procedure);
      return [...positional, ...others].map(({ flag }) => ({ procedure: procedure.name, flag }));
    });
    expect(flags.length).toBeGreaterThan(20);
    expect(flags.filter(({ flag }) => common.has(flag))).toEqual([]);
  });
});
