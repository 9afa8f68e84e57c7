import { describe, expect, it } from "vitest";
import { builtIn, builtInNames } from "./built-in.ts";
import { commonOptions } from "./command-line.ts";
import { commands, findCommand, nounOf, verbOf } from "./commands.ts";
import { fieldsOf } from "./input/fields.ts";

describe("a command", () => {
  it.each([
    ["clusters list", "clusters.list"],
    ["get apps", "apps.list"],
    ["app rm wiki", "apps.delete"],
    ["get clusters", "clusters.list"],
    ["get cluster home", "clusters.get"],
    ["clusters remove home", "clusters.delete"],
    ["nodes ls", "nodes.list"],
    ["nodes reboot kitchen", "nodes.restart"],
    ["nodes rm kitchen", "nodes.remove"],
    ["pins set kitchen GPIO17 high", "pins.write"],
    ["pins write kitchen GPIO17 high", "pins.write"],
    ["pins show kitchen", "pins.show"],
    ["describe cluster home", "clusters.get"],
  ])("%s resolves to %s", (typed, name) => {
    expect(findCommand(typed.split(" ")).procedure.name).toBe(name);
  });

  it("is found if it is built in, even if no procedure has its noun", () => {
    expect(builtInNames().filter((name) => builtIn(...name.split(" "))?.name !== name)).toEqual([]);
    expect(() => findCommand(["get", "object", "a"], builtInNames())).toThrow("as: pictl objects get");
  });

  it("gets suggestions if it does not exist", () => {
    expect(() => findCommand(["klusters", "list"])).toThrow("Did you mean “clusters”?");
    expect(() => findCommand(["compose"])).toThrow("Did you mean “apps”?");
    expect(() => findCommand(["clusters", "paint"])).toThrow(/Choose one of: .*create/);
  });

  it.each([
    ["services", "jobs"],
    ["ps", "jobs"],
    ["exec", "run"],
    ["ssh", "shell"],
  ])("is suggested for %s, which other tools have", (typed, suggested) => {
    expect(() => findCommand([typed], ["run", "shell"])).toThrow(`Did you mean “${suggested}”?`);
  });

  it("has a unique verb that is not a synonym of a standard verb", () => {
    const shown = commands.map(({ name }) => `${nounOf(name)} ${verbOf(name)}`);
    expect(new Set(shown).size).toBe(commands.length);
    expect(shown.filter((name) => / (add|end|issue|put|register|remove|show|write)$/.test(name))).toEqual([]);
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
