import { describe, expect, it } from "vitest";
import * as z from "zod";
import { fieldsOf } from "./fields.ts";
import { readFileFields } from "./read-file-fields.ts";

const { positional, flags } = fieldsOf({
  input: z.strictObject({
    id: z.string().regex(/^[a-z\d]+$/),
    displayName: z.string().nullable(),
    newPassword: z.string(),
    privateKey: z.string(),
    labels: z.record(z.string(), z.string()),
    tags: z.array(z.string()),
    address: z.int(),
    bitsPerWord: z.literal([8, 16]),
    network: z.strictObject({ podCidr: z.string(), isShared: z.boolean() }),
    nodes: z.array(z.strictObject({ nodeName: z.string() })),
  }),
  http: { method: "POST", path: "/things" },
});
const read = (text: string) => readFileFields("in.yaml", text, [...positional, ...flags]);

describe("readFileFields", () => {
  it.each(["displayName:", "displayName: # later"])("does not treat %j as null", (text) => {
    expect(() => read(text)).toThrow(/line 1: display-name has no value/);
  });

  it.each([
    ["newPassword: 004915512345678901", { newPassword: "004915512345678901" }],
    ["newPassword: 'a #1' # mine", { newPassword: "a #1" }],
    ["newPassword: abc  # mine", { newPassword: "abc" }],
    ["id: &name home\ndisplayName: *name", { id: "home", displayName: "home" }],
    ["id: home #mine\ndisplayName: Home # mine", { id: "home", displayName: "Home" }],
    ["displayName: 1.10", { displayName: "1.10" }],
    ["displayName: “Home”", { displayName: "Home" }],
    ["displayName: null", { displayName: null }],
    ["labels:\n\tfloor: 01\n\tlit: true\n\t007: a", { labels: { floor: "01", lit: "true", "007": "a" } }],
    ["labels.floor: 1", { labels: { floor: "1" } }],
    ["tags: [1, true]", { tags: ["1", "true"] }],
    ["address: 0x48\nbitsPerWord: 16", { address: 72, bitsPerWord: 16 }],
    ["--display-name: a\nnew_password:b", { displayName: "a", newPassword: "b" }],
    ["network.pod-cidr: a\nnetwork.is-shared: yes", { network: { podCidr: "a", isShared: true } }],
    ["nodes:\n- node-name: 7", { nodes: [{ nodeName: "7" }] }],
    ["privateKey: |\n  id:a\n  \tb\n", { privateKey: "id:a\n\tb\n" }],
    ['{\n\t"displayName":"a\u00A0#b"\n}', { displayName: "a\u00A0#b" }],
    ["colour: 1", { colour: 1 }],
  ])("reads %j", (text, expected) => {
    expect(read(text)).toEqual(expected);
  });

  it.each([
    "newPassword: secret #1 battery",
    "newPassword: secret # battery",
    "newPassword: #secret",
    "newPassword: !my secret",
    "newPassword: &my secret",
    "newPassword: *secret",
    "newPassword: “secret”",
    'newPassword: "secret\\n"',
    "newPassword: |\n  secret\n",
    "newPassword: @secret",
    "displayName: Pi #2",
    "displayName: #2",
    "labels: { room: Lab #2\n  }",
  ])("asks for quotes in %j, without showing the value", (text) => {
    expect(() => read(text)).toThrow(/line 1: .*single quotes/);
    expect(() => read(text)).not.toThrow(/secret/);
  });

  it.each([
    "displayName: a\ndisplay-name: b",
    "network.pod-cidr: a\nnetwork: { podCidr: b }",
    "labels: { a: x,\n  a: y }",
  ])("rejects the duplicate key in %j", (text) => {
    expect(() => read(text)).toThrow(/^in\.yaml, line 2: \S+ is set twice/);
  });
});
