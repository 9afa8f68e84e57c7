import { testTerminal } from "@pi-controller/cli-kit/testing";
import { describe, expect, it } from "vitest";
import { commands, findNoun, hasVerb, nounOf } from "../commands.ts";
import { complete } from "../completion/complete.ts";
import { run } from "../run.ts";
import { clusterVariants, hidden, renamed, subNouns, synonyms } from "./names.ts";
import { outline } from "./outline.ts";
import { withDeclaredName } from "./translate.ts";
import { declaredCommands, shownCommands, wordsBelow } from "./tree.ts";

const env = { PICTL_CONFIG: "/nowhere/config.json", PICTL_SOCKET: "/nowhere/socket" };
const shown = shownCommands();
const declared = [...declaredCommands().keys()];
const translated = (line: string): string => withDeclaredName(line.split(" ")).join(" ");

async function outputOf(line: string, exitCode = 0): Promise<string> {
  const { notes, printed, terminal } = testTerminal();
  expect(await run(line.split(" "), { env, terminal }), line).toBe(exitCode);
  return [...printed, ...notes].join("");
}

describe("the tree of commands", () => {
  it("has at most 35 top-level words", async () => {
    expect((await outputOf("help all")).match(/^ {2}\S/gm)?.length).toBeLessThanOrEqual(35);
  });

  it("has a place in the outline for every noun", () => {
    const placed = Object.values(outline).flatMap((words) => Object.keys(words));
    expect(wordsBelow("", shown).toSorted()).toEqual(placed.toSorted());
  });

  it("renames and hides only commands that exist", () => {
    const named = [...Object.values(renamed), ...Object.entries(clusterVariants).flat(), ...hidden];
    expect(named.filter((name) => !declared.includes(name))).toEqual([]);
    expect(Object.values(subNouns).filter((noun) => findNoun(noun) !== noun)).toEqual([]);
  });

  it("leads from every shown name to its own command", () => {
    expect(shown.filter((each) => translated(each.name) !== each.declared)).toEqual([]);
  });

  it("gives no declared spelling a new meaning", () => {
    const aliases = commands.flatMap(({ name }) => [
      name.replace(".", " "),
      ...[...synonyms.keys()]
        .filter((verb) => hasVerb(nounOf(name), verb))
        .map((verb) => `${nounOf(name)} ${verb}`),
    ]);
    expect([...declared, ...aliases].filter((name) => translated(name) !== name)).toEqual([]);
  });

  it("shows no synonym of a standard verb", () => {
    expect(shown.filter(({ name }) => / (add|clear|edit|put|remove|show|upgrade|write)$/.test(name))).toEqual(
      [],
    );
  });
});

it.each([
  ["user role ls", "roles ls"],
  ["alerts channel add phone", "alerts create-channel phone"],
  ["--context users users -o json roles list", "roles --context users -o json list"],
  ["mesh locks run deploy -- nodes top", "lock deploy -- nodes top"],
  ["nodes --search pending", "nodes --search pending"],
  ["logs -- forwarding", "logs -- forwarding"],
])("reads pictl %s as %s", (typed, meant) => {
  expect(translated(typed)).toBe(meant);
});

it.each([
  ["security", "security VERB"],
  ["users roles", "users roles VERB"],
  ["help updates pi-controller", "updates pi-controller VERB"],
  ["roles --help", "users roles VERB"],
  ["upgrade", "updates VERB"],
  ["deployments", "apps VERB"],
  ["terminals", "terminals VERB"],
  ["roles put --help", "users roles set"],
  ["top --help", "nodes top"],
  ["terminals read --help", "terminals read"],
])("answers pictl %s with the help of %s", async (typed, usage) => {
  expect(await outputOf(typed)).toContain(`Usage: pictl ${usage}`);
});

describe("completion", () => {
  const after = (line: string) => complete(line.split(" "), { env });

  it.each([
    ["users ro", ["roles"]],
    ["users roles ", ["delete", "get", "list", "set"]],
    ["--context home updates debian i", ["install"]],
    ["debian-updates st", ["start"]],
    ["updates debian install --rest", ["--restart"]],
    ["logs forw", ["forwarding"]],
    ["apps get hello --kind cl", ["cluster"]],
  ])("continues “%s”", async (typed, offered) => {
    expect(await after(typed)).toEqual(offered);
  });

  it.each(["deploym", "termin", "jobs subm", "clusters upg"])(
    "offers no hidden name for “%s”",
    async (typed) => {
      expect(await after(typed)).toEqual([]);
    },
  );
});

it.each([
  ["klusters list", "“clusters”"],
  ["users roles lsit", "“list”"],
  ["compose", "“apps”"],
  ["ps", "“jobs”"],
  ["exec kitchen", "pictl run"],
  ["ssh kitchen", "pictl shell"],
  ["nodes approve porch", "pictl nodes pending approve"],
  ["nodes shutdown porch", "pictl power shutdown"],
  ["nodes rename porch", "pictl nodes update"],
  ["devices history boiler", "pictl history device"],
  ["passwd", "pictl account change-password"],
  ["timezone set", "pictl mesh time-zone set"],
  ["jobs create", "pictl run"],
  ["apps rollback wiki", "pictl apps undo"],
  ["updates list", "pictl updates status"],
  ["updates install", "pictl updates debian install"],
  ["get object a", "pictl apps objects get"],
])("answers the guess %s with %s", async (typed, suggested) => {
  expect(await outputOf(typed, 2)).toContain(suggested);
});
