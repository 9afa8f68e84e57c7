import { describe, expect, it } from "vitest";
import type { Bundle } from "../bundle.ts";
import type { AppRequest } from "../contract/index.ts";
import { versionOf } from "../files/folder.ts";
import { appFile, textOf, variablesOf } from "../files/index.ts";
import { bundleFor } from "./revisions.ts";

type Change = Omit<AppRequest, "name">;

const COMPOSE = "services: { a: { env_file: vars } }";
const send = (files: Record<string, string>): Change => ({
  files: Object.entries({ "compose.yaml": COMPOSE, ...files }).map(([path, text]) => appFile(path, text)),
});
const up = (vars: string): Change => send({ vars });
const set = (name: string, value: string | null, file?: string): Change => ({
  variables: [{ name, value, file }],
});

function after(...changes: readonly Change[]): Bundle {
  let bundle: Bundle | undefined;
  for (const change of changes) bundle = bundleFor({ name: "wiki", ...change }, bundle);
  return bundle as Bundle;
}

const variablesIn = ({ files }: Bundle) =>
  Object.fromEntries(
    files.filter(({ path }) => path !== "compose.yaml").flatMap((file) => [...variablesOf(textOf(file))]),
  );
const pathsIn = ({ files }: Bundle) => files.map(({ path }) => path);

it("keeps the mode of a replaced file, unless a folder sends it", () => {
  const first = { files: up("A=1").files?.map((file) => ({ ...file, mode: "0600" })) };
  const fromFolder = { ...up("A=2"), folder: { id: "0000000a", downloaded: [] }, overwrite: true };
  expect(after(first, up("A=2"), set("A", "3")).files[1]?.mode).toBe("0600");
  expect(after(first, fromFolder).files[1]?.mode).toBeUndefined();
});

describe("a folder", () => {
  const [LAPTOP, DESKTOP] = ["0000000a", "0000000b"];
  /** Each word is a line. */
  const version = (text: string) => [COMPOSE, ...text.split(" ")].join("\n# ");
  const onPage = (text: string, more = {}) => send({ "compose.yaml": version(text), vars: "A=1", ...more });
  const from = (id: string, text: string, more = {}): Change => ({
    ...onPage(text, more),
    folder: { id, downloaded: [] },
  });
  const downloadOf = (saved: string, text: string, id = DESKTOP): Change => ({
    ...onPage(text),
    folder: { id, downloaded: [DESKTOP, versionOf(appFile("compose.yaml", version(saved)))] },
  });

  it.each([
    ["is as it was before an edit on the page", [onPage("2"), from(LAPTOP, "1")]],
    ["has been edited without the page's edit", [onPage("2"), from(LAPTOP, "3")]],
    ["is new, and lacks the page's edit", [onPage("2"), from(DESKTOP, "3")]],
    ["lacks another folder's edit", [from(DESKTOP, "2"), from(LAPTOP, "1 mine")]],
    ["lacks several edits of one line", [from(DESKTOP, "2"), from(DESKTOP, "3"), from(LAPTOP, "1 mine")]],
    ["lacks a line that another has added", [from(DESKTOP, "1 port"), from(LAPTOP, "2")]],
    ["has a line that another has removed", [from(LAPTOP, "1 x"), from(DESKTOP, "2"), from(LAPTOP, "3 x")]],
    ["lacks a file that another has added", [from(DESKTOP, "1", { notes: "" }), from(LAPTOP, "1")]],
    ["is new, and has a replaced version", [from(LAPTOP, "2"), from(DESKTOP, "1")]],
    ["was downloaded before the last edit", [from(LAPTOP, "2"), downloadOf("1", "1 mine")]],
    ["has a secret file that the page has replaced", [onPage("1", { vars: "A=2" }), from(LAPTOP, "1")]],
    [
      "has only kept the page's edit so far",
      [
        onPage("2"),
        { ...from(LAPTOP, ""), files: [appFile("vars", "A=1")], keepFiles: ["compose.yaml"] },
        from(LAPTOP, "1"),
      ],
    ],
  ])("is refused if it %s", (_title, changes) => {
    expect(() => after(from(LAPTOP, "1"), ...changes.slice(0, -1))).not.toThrow();
    expect(() => after(from(LAPTOP, "1"), ...changes)).toThrow("Your folder would revert changes to wiki");
  });

  it.each([
    ["goes back to its own earlier version", [from(LAPTOP, "2"), from(LAPTOP, "1")]],
    ["is a fresh checkout with a new version", [from(DESKTOP, "2")]],
    [
      "takes turns with another",
      [from(DESKTOP, "2"), from(LAPTOP, "3"), from(DESKTOP, "3 a"), from(LAPTOP, "3 b")],
    ],
    [
      "adds a line again that it has removed itself",
      [from(LAPTOP, "1 x"), from(LAPTOP, "1"), from(DESKTOP, "2"), from(LAPTOP, "2 x")],
    ],
    ["is a fresh checkout of a download", [downloadOf("1", "2 x"), downloadOf("1", "3", "0000000c")]],
    ["has caught up with the page", [onPage("2"), from(LAPTOP, "2"), from(LAPTOP, "3")]],
    ["was downloaded after the last edit", [onPage("2"), downloadOf("2", "3")]],
    ["is told to overwrite", [onPage("2"), { ...from(LAPTOP, "3"), overwrite: true }, from(LAPTOP, "4")]],
    ["changes a file in which a variable was set", [set("B", "2"), from(LAPTOP, "1", { vars: "A=2" })]],
  ])("is accepted if it %s", (_title, changes) => {
    expect(() => after(from(LAPTOP, "1"), ...changes)).not.toThrow();
  });

  it("may replace the files of an adopted project", () => {
    expect(() => after({ ...onPage("1"), adopt: "wiki" }, from(LAPTOP, "2"))).not.toThrow();
  });

  it("changes nothing if it is sent twice", () => {
    const current = after(from(LAPTOP, "1"), from(LAPTOP, "2"));
    expect(bundleFor({ name: "wiki", ...from(LAPTOP, "2") }, current)).toEqual(current);
  });
});

describe("sending the files again", () => {
  it.each([
    ["keeps a variable that was set", [set("A", "2"), up("A=1")], { A: "2" }],
    ["keeps a variable that was set twice", [set("A", "2"), set("A", "3"), up("A=1")], { A: "3" }],
    ["keeps a variable that was added", [set("B", "2"), up("A=1")], { A: "1", B: "2" }],
    ["does not bring back a removed variable", [set("A", null), up("A=1")], {}],
    ["keeps a value exactly", [set("A", '$x "y"\n#'), up("A=1\nB=1")], { A: '$x "y"\n#', B: "1" }],
    ["keeps a .env that only the app has", [set("B", "2", ".env"), up("A=1")], { A: "1", B: "2" }],
    ["takes the other variables", [set("A", "2"), up("A=1\nB=1"), up("A=1\nB=2")], { A: "2", B: "2" }],
    ["takes a variable that has changed in the file", [set("A", "2"), up("A=3")], { A: "3" }],
    ["drops a variable that has left the file", [set("A", "2"), up("B=1")], { B: "1" }],
    ["follows the file once that has caught up", [set("A", "2"), up("A=2"), up("A=1")], { A: "1" }],
    ["remembers a variable while its file is not sent", [set("A", "2"), send({}), up("A=1")], { A: "2" }],
    [
      "keeps a variable that was set with the files",
      [{ ...up("A=3"), ...set("A", "2") }, up("A=3")],
      { A: "2" },
    ],
  ])("%s", (_title, changes, expected) => {
    expect(variablesIn(after(up("A=1"), ...changes))).toEqual(expected);
  });

  it("changes nothing if the files are the same as last time", () => {
    const current = after(up("A=1\nB=1"), set("A", null), set("C", "3"), set("A", "2"));
    expect(bundleFor({ name: "wiki", ...up("A=1\nB=1") }, current)).toEqual(current);
  });

  it("keeps the secret files that are still in use, and no others", () => {
    const compose = 'services: { a: { volumes: ["./config:/config"] } }';
    const first = send({ ".env": "", vars: "", "config/secrets.yaml": "", "config/old.conf": "" });
    expect(pathsIn(after(first, send({ "compose.yaml": compose })))).toEqual([
      ".env",
      "compose.yaml",
      "config/secrets.yaml",
    ]);
  });

  it("keeps the secret files besides those that keepFiles names", () => {
    const first = send({ ".env": "A=1", notes: "" });
    for (const keepFiles of [["notes"], [".env", "notes"]])
      expect(pathsIn(after(first, { ...send({}), keepFiles }))).toEqual([".env", "compose.yaml", "notes"]);
  });

  it("drops a secret file if keepSecrets is false", () => {
    const bundle = after(send({ ".env": "A=1" }), { ...send({}), keepSecrets: false });
    expect(pathsIn(bundle)).toEqual(["compose.yaml"]);
  });

  it.each([
    ["refers to a variable of another file", "B=$OLD", "B=$NEW"],
    ["takes its value from outside", "OLD", "NEW"],
  ])("takes a changed line that %s, next to a variable that was set", (_what, old, changed) => {
    const { files } = after(up(`A=1\n${old}\n`), set("A", "2"), up(`A=1\n${changed}\n`));
    expect(files.filter(({ path }) => path === "vars").map(textOf)).toEqual([`A=2\n${changed}\n`]);
  });
});
