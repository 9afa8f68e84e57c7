import { testTerminal } from "@pi-controller/cli-kit/testing";
import { describe, expect, it } from "vitest";
import { builtInCommands } from "../built-in.ts";
import { commands, placeOf } from "../commands.ts";
import { complete } from "../completion/complete.ts";
import { features } from "../features.ts";
import { run } from "../run.ts";
import { findCommand } from "./find-command.ts";
import { outline } from "./outline.ts";
import { allCommands, shownCommands, wordsBelow } from "./tree.ts";

const env = { PICTL_CONFIG: "/nowhere/config.json", PICTL_SOCKET: "/nowhere/socket" };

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
    expect(wordsBelow([]).toSorted()).toEqual(placed.toSorted());
  });

  it("has every noun and hidden command that a feature declares", () => {
    const missing = features.flatMap(({ hidden = [], nouns = {} }) => [
      ...hidden.filter((name) => !allCommands.some((each) => each.name === name && each.isHidden)),
      ...Object.keys(nouns).filter((noun) => !commands.some(({ name }) => name.startsWith(`${noun}.`))),
    ]);
    expect(missing).toEqual([]);
  });

  it.each([
    ["generated", commands.map(({ name }) => placeOf(name))],
    ["hand-written", builtInCommands],
  ])("has no two %s commands in the same place", (_kind, places) => {
    const keys = places.map(
      ({ isForClusterApps, name }) => `${name}${isForClusterApps ? " in a cluster" : ""}`,
    );
    expect(keys).toEqual([...new Set(keys)]);
  });

  it("leads from every name to its own command", () => {
    const names = allCommands.map(({ name }) => name);
    expect(names.map((name) => findCommand([...name.split(" "), "lamp"])?.command.name)).toEqual(names);
  });

  it("shows no synonym of a standard verb", () => {
    expect(
      shownCommands.filter(({ name }) => / (add|clear|edit|put|remove|show|upgrade|write)$/.test(name)),
    ).toEqual([]);
  });
});

it.each([
  ["get apps", "apps list", ""],
  ["app rm wiki", "apps delete", "wiki"],
  ["get cluster home", "clusters get", "home"],
  ["describe cluster home", "clusters get", "home"],
  ["clusters remove home", "clusters delete", "home"],
  ["nodes reboot kitchen", "nodes restart", "kitchen"],
  ["ls -o name", "nodes list", "-o name"],
  ["user role ls", "users roles list", ""],
  ["users roles get", "users roles list", ""],
  ["alerts channel add phone", "alerts channels create", "phone"],
  ["security audit", "security audit list", ""],
  ["events --watch", "events list", "--watch"],
  ["--context users users -o json roles list", "users roles list", "--context users -o json"],
  ["clusters --dry-run delete home", "clusters delete", "--dry-run home"],
  ["mesh locks run deploy -- nodes top", "mesh locks run", "deploy -- nodes top"],
  ["nodes --search pending", "nodes list", "--search pending"],
  ["logs kitchen", "logs", "kitchen"],
  ["logs -- forwarding", "logs", "-- forwarding"],
])("reads pictl %s as %s", (typed, name, args) => {
  const found = findCommand(typed.split(" "));
  expect([found?.command.name, found?.args.join(" ")]).toEqual([name, args]);
});

it.each([
  ["security", "security VERB"],
  ["users roles", "users roles VERB"],
  ["help updates pi-controller", "updates pi-controller VERB"],
  ["user role --help", "users roles VERB"],
  ["logs forwarding", "logs forwarding VERB"],
  ["terminals", "terminals VERB"],
  ["users roles set --help", "users roles set"],
  ["alerts channels get --help", "alerts channels get"],
  ["nodes top --help", "nodes top"],
  ["terminals read --help", "terminals read"],
])("answers pictl %s with the help of %s", async (typed, usage) => {
  expect(await outputOf(typed)).toContain(`Usage: pictl ${usage}`);
});

describe("completion", () => {
  const after = (line: string) => complete(line.split(" "), { env });

  it.each([
    ["users ro", ["roles"]],
    ["users roles ", ["delete", "get", "history", "list", "set", "undo"]],
    ["--context home updates debian i", ["install"]],
    ["updates debian install --rest", ["--restart"]],
    ["logs forw", ["forwarding"]],
    ["apps get hello --kind cl", ["cluster"]],
  ])("continues “%s”", async (typed, offered) => {
    expect(await after(typed)).toEqual(offered);
  });

  it.each(["deploym", "termin", "jobs subm", "security keys pl"])(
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
  ["whoami", "pictl account get"],
  ["restore home.age", "pictl backups restore"],
  ["deployments get hello", "pictl apps get"],
  ["roles list", "pictl users roles list"],
  ["pins write kitchen GPIO17 high", "pictl pins set"],
  ["deployments undo hello", "pictl apps undo"],
])("answers the guess %s with %s", async (typed, suggested) => {
  expect(await outputOf(typed, 2)).toContain(suggested);
});
