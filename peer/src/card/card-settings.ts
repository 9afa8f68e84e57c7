// pi-controller.yaml: what people write onto a card's boot partition for the Pi that starts from it.

import { isIP } from "node:net";
import { type InterfaceName, interfaceNames } from "@pi-controller/hosts/contract";
import { decodeTyped, withoutQuotes } from "@pi-controller/runtime";
import { parseJoinToken, parseSetupCode } from "@pi-controller/trust";
import yaml, { type Node } from "yaml";
import { plainYaml } from "../config/plain-yaml.ts";

/** Stands in the place of a secret that the Pi has taken off the card. */
export const TAKEN = "taken";

export interface CardProblem {
  /** Counted from 1. */
  readonly line: number;
  /** What was expected; never what is there, which may be a secret. */
  readonly message: string;
}

interface Setting<Value> {
  readonly line: number;
  readonly value: Value;
}

/** Its place in the text, to take it out there. */
export interface SecretSetting extends Setting<string> {
  readonly range: readonly [start: number, end: number];
}

export interface Wifi {
  readonly name: string;
  /** Undefined for a network without one. */
  readonly password: SecretSetting | undefined;
  /** Two capitals. */
  readonly country: string;
  readonly hidden: boolean;
}

/** Whether to turn each interface of the GPIO header on or off. */
type InterfaceSettings = { readonly [Name in InterfaceName]?: Setting<boolean> | undefined };

/** What is undefined stays on the Pi as it is. */
export interface CardSettings extends InterfaceSettings {
  readonly name?: Setting<string> | undefined;
  readonly setupCode?: SecretSetting | undefined;
  readonly joinToken?: SecretSetting | undefined;
  readonly wifi?: Setting<Wifi> | undefined;
  readonly timeServers?: Setting<readonly string[]> | undefined;
  readonly sshKeys?: Setting<readonly string[]> | undefined;
  /** Whether the system partition is only read. */
  readonly readOnlyRoot?: Setting<boolean> | undefined;
  /** Whether the card gets partitions for another system, in which this one is upgraded. */
  readonly secondSystem?: Setting<boolean> | undefined;
}

export interface CardReading {
  readonly settings: CardSettings;
  readonly problems: readonly CardProblem[];
  /** What `range` of secrets refers to. */
  readonly text: string;
}

const KEYS = [
  ...["name", "setup-code", "join-token", "wifi", "time-server", "ssh-key"],
  ...["read-only-root", "second-system"],
  ...interfaceNames,
];
const WIFI_KEYS = ["name", "password", "country", "hidden"];
const YES = ["yes", "true", "on"];
const YES_OR_NO = /^(?:yes|no|true|false|on|off)$/i;
const HOST_LABEL = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/i;
const QUOTES = "put it into single quotes: 'like this'";
/** Of a password, as WPA has it: 8 to 63 characters of ASCII, or the key that is made of them. */
const WIFI_PASSWORD = /^(?:[ -~]{8,63}|[0-9a-f]{64})$/i;

/** Reads the file, whatever editor wrote it. Each setting stands for itself: one that is wrong leaves the others as they are. */
export function readCardSettings(bytes: Uint8Array): CardReading {
  // Without the space after the colon YAML would see one long word.
  const text = plainYaml(decodeTyped(bytes)).replaceAll(
    /^( *(?:[a-z][a-z_-]*|i2c|1[-_]wire)):(?=[^\s:/])/gim,
    "$1: ",
  );
  const counter = new yaml.LineCounter();
  // All values are text in this schema: a password may look like a number.
  const document = yaml.parseDocument(text, {
    schema: "failsafe",
    lineCounter: counter,
    prettyErrors: false,
  });
  const reader = new Reader(text, (position) => counter.linePos(position).line);
  for (const { pos, code } of document.errors) {
    reader.add(
      pos[0],
      code === "DUPLICATE_KEY"
        ? "this setting is there twice"
        : "cannot be understood. Expected `name: value`; if the value has special characters, put it into single quotes",
    );
  }
  const settings = document.errors.length === 0 ? settingsOf(document.contents, reader) : {};
  return { settings, problems: reader.problems, text };
}

function settingsOf(contents: Node | null, reader: Reader): CardSettings {
  if (contents === null || (yaml.isScalar(contents) && contents.value === "")) return {};
  const found = reader.map(contents, KEYS, "");
  const wifi = found.get("wifi");
  return {
    name: reader.text(found.get("name"), {
      expected: "name: expected letters from a to z, digits and dashes, as in pi-kitchen",
      parse: (text) => (HOST_LABEL.test(text) ? text.toLowerCase() : undefined),
    }),
    setupCode: reader.secret(found.get("setup-code"), {
      expected: "setup-code: expected 20 letters and digits in groups of five",
      parse: parseSetupCode,
    }),
    joinToken: reader.secret(found.get("join-token"), {
      expected: "join-token: expected what was shown when it was made; it starts with picjoin_",
      parse: (text) => (parseJoinToken(text) === undefined ? undefined : text.replaceAll(/\s/g, "")),
    }),
    wifi: wifi && wifiOf(wifi, reader),
    timeServers: reader.list(found.get("time-server"), {
      expected: "time-server: expected a name or an address, as in 192.168.1.1",
      split: /[\s,]+/,
      accepts: (text) =>
        isIP(text) !== 0 || (text.length < 254 && text.split(".").every((label) => HOST_LABEL.test(label))),
    }),
    sshKeys: reader.list(found.get("ssh-key"), {
      expected:
        "ssh-key: expected a public key in one line, as in the file id_ed25519.pub: ssh-ed25519 AAAA...",
      split: /\n/,
      accepts: isPublicKey,
    }),
    ...Object.fromEntries(interfaceNames.map((name) => [name, reader.yesOrNo(found.get(name), name)])),
    readOnlyRoot: reader.yesOrNo(found.get("read-only-root"), "read-only-root"),
    secondSystem: reader.yesOrNo(found.get("second-system"), "second-system"),
  };
}

function wifiOf(node: Node, reader: Reader): Setting<Wifi> | undefined {
  const before = reader.problems.length;
  const found = reader.map(node, WIFI_KEYS, "wifi: ");
  const name = reader.text(found.get("name"), {
    expected: "wifi name: expected at most 32 characters",
    parse: (text) => (Buffer.byteLength(text) <= 32 ? text : undefined),
    exact: true,
  });
  const password = reader.secret(found.get("password"), {
    expected: "wifi password: expected 8 to 63 letters, digits and signs",
    parse: (text) => (WIFI_PASSWORD.test(text) ? text : undefined),
    exact: true,
    keepsTaken: true,
  });
  const country = reader.text(found.get("country"), {
    expected: "wifi country: expected two letters, as in DE",
    parse: (text) => (/^[a-z]{2}$/i.test(text) ? text.toUpperCase() : undefined),
  });
  const hidden = reader.yesOrNo(found.get("hidden"), "wifi hidden");
  const line = reader.lineOf(node);
  if (reader.problems.length > before) return undefined;
  if (name === undefined || country === undefined) {
    reader.problems.push({
      line,
      message: `wifi: ${name === undefined ? "name" : "country"} is missing. Expected name, password and country (two letters), each in a line of its own, indented`,
    });
    return undefined;
  }
  return {
    line,
    value: { name: name.value, password, country: country.value, hidden: hidden?.value ?? false },
  };
}

interface TextRule {
  readonly expected: string;
  /** @returns undefined for what is wrong */
  readonly parse: (text: string) => string | undefined;
  /** Every character counts: what YAML takes for a comment or a sign of its own needs quotes. */
  readonly exact?: boolean;
  /** `taken` is a value; otherwise there is nothing to do. */
  readonly keepsTaken?: boolean;
}

interface ListRule {
  readonly expected: string;
  readonly split: RegExp;
  readonly accepts: (text: string) => boolean;
}

/** Reads values of nodes, and notes what is wrong with them. */
class Reader {
  readonly problems: CardProblem[] = [];
  readonly #text: string;
  readonly #lineAt: (position: number) => number;

  constructor(text: string, lineAt: (position: number) => number) {
    this.#text = text;
    this.#lineAt = lineAt;
  }

  add(position: number, message: string): void {
    const line = this.#lineAt(position);
    // YAML often has more to say of one line.
    if (!this.problems.some((problem) => problem.line === line)) this.problems.push({ line, message });
  }

  lineOf(node: Node): number {
    return this.#lineAt(node.range?.[0] ?? 0);
  }

  map(node: Node, keys: readonly string[], prefix: string): Map<string, Node> {
    const found = new Map<string, Node>();
    const expected = `expected lines with ${keys.join(", ")}, each with a colon and a value`;
    if (!yaml.isMap(node)) {
      if (!isEmpty(node)) this.add(node.range?.[0] ?? 0, `${prefix}${expected}`);
      return found;
    }
    for (const { key, value } of node.items) {
      const name = String(key).trim().toLowerCase().replaceAll(/[_ ]/g, "-");
      // The key may be a secret in the wrong place: it is not repeated.
      if (!keys.includes(name))
        this.add(yaml.isNode(key) ? (key.range?.[0] ?? 0) : 0, `${prefix}unknown setting; ${expected}`);
      else if (yaml.isNode(value) && !isEmpty(value)) found.set(name, value);
    }
    return found;
  }

  text(node: Node | undefined, rule: TextRule): SecretSetting | undefined {
    if (node === undefined) return undefined;
    const [start, end] = node.range ?? [0, 0];
    const refuse = (message: string): undefined => {
      this.add(start, message);
      return undefined;
    };
    if (!yaml.isScalar(node)) return refuse(`${rule.expected}. If it has special characters, ${QUOTES}`);
    const written = String(node.value);
    const isPlain = node.type === "PLAIN";
    const isMarked = node.anchor !== undefined || node.tag !== undefined;
    if (rule.exact && isPlain && (isMarked || this.#restOfLine(start) !== written)) {
      return refuse(`${rule.expected.split(":")[0]}: it has special characters, ${QUOTES}`);
    }
    const bare = isPlain ? withoutQuotes(written) : written;
    const value = bare === TAKEN ? TAKEN : rule.parse(bare);
    if (value === undefined) return refuse(rule.expected);
    return { line: this.lineOf(node), value, range: [start, end] };
  }

  yesOrNo(node: Node | undefined, name: string): Setting<boolean> | undefined {
    const found = this.text(node, {
      expected: `${name}: expected yes or no`,
      parse: (text) => (YES_OR_NO.test(text) ? text.toLowerCase() : undefined),
    });
    return found && { line: found.line, value: YES.includes(found.value) };
  }

  #restOfLine(start: number): string {
    return (this.#text.slice(start).split("\n", 1)[0] ?? "").trim();
  }

  /** A text that is to be taken out of the file; nothing when that has been done. */
  secret(node: Node | undefined, rule: TextRule): SecretSetting | undefined {
    const found = this.text(node, rule);
    return found?.value === TAKEN && !rule.keepsTaken ? undefined : found;
  }

  list(
    node: Node | undefined,
    { expected, split, accepts }: ListRule,
  ): Setting<readonly string[]> | undefined {
    if (node === undefined) return undefined;
    const nodes = yaml.isSeq(node) ? node.items : [node];
    const values: string[] = [];
    for (const item of nodes) {
      const words = yaml.isScalar(item)
        ? String(item.value)
            .split(split)
            .map(withoutQuotes)
            .filter((word) => word !== "")
        : [""];
      if (!words.every(accepts)) {
        this.add(yaml.isNode(item) ? (item.range?.[0] ?? 0) : 0, expected);
        return undefined;
      }
      values.push(...words);
    }
    return values.length === 0 ? undefined : { line: this.lineOf(node), value: values };
  }
}

/** A setting whose value was left out. */
function isEmpty(node: Node): boolean {
  return yaml.isScalar(node) && node.value === "" && node.tag === undefined && node.anchor === undefined;
}

const PUBLIC_KEY =
  /^((?:ssh-(?:ed25519|rsa)|ecdsa-sha2-nistp(?:256|384|521)|sk-(?:ssh-ed25519|ecdsa-sha2-nistp256)@openssh\.com)) ([A-Za-z0-9+/]+={0,2})(?: [^\p{Cc}]*)?$/u;

/** Whether this is a whole public key as OpenSSH writes it, in one line, without options. */
export function isPublicKey(text: string): boolean {
  const [, type = "", encoded = ""] = PUBLIC_KEY.exec(text) ?? [];
  const blob = Buffer.from(encoded, "base64");
  const fields: string[] = [];
  // Each field follows its length; a key that was cut ends too early.
  let offset = 0;
  while (offset + 4 <= blob.length) {
    const end = offset + 4 + blob.readUInt32BE(offset);
    fields.push(blob.toString("latin1", offset + 4, end));
    offset = end;
  }
  return fields.length > 1 && offset === blob.length && fields[0] === type;
}
