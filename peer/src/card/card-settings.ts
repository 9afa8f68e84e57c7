// Parses pi-controller.yaml, the settings file that users write onto a card's boot partition.

import { isIP } from "node:net";
import { type InterfaceName, interfaceNames } from "@pi-controller/machine/card";
import { decodeTyped, MAX_TYPED_FILE_BYTES, withoutQuotes } from "@pi-controller/runtime";
import { matchKey, parseTypedYaml, type TypedNode } from "@pi-controller/runtime/yaml";
import type { Labels } from "@pi-controller/schema";
import { labelsOf } from "./card-labels.ts";
import { type CardProblem, CardReader, type SecretSetting, type Setting } from "./card-reader.ts";
import { secretRules } from "./card-secrets.ts";
import { publicKeysIn } from "./ssh-keys.ts";

/** Regions that Unicode names although ISO 3166 assigns them to no country. */
const NOT_COUNTRIES = /^(?:AC|CP|CQ|DG|EA|EU|EZ|IC|QO|TA|UN|X[A-Z]|ZZ)$/;

/** @returns the ISO 3166-1 alpha-2 code in capitals, or undefined if `text` is not one */
function parseCountryCode(text: string): string | undefined {
  if (!/^[a-z]{2}$/i.test(text)) return undefined;
  const code = text.toUpperCase();
  // Intl also knows aliases and withdrawn codes, such as UK and DD, which the kernel does not.
  if (NOT_COUNTRIES.test(code) || new Intl.Locale(`en-${code}`).region !== code) return undefined;
  const name = new Intl.DisplayNames("en", { type: "region", fallback: "none" }).of(code);
  return name === undefined ? undefined : code;
}

export interface Wifi {
  readonly name: string;
  /** Undefined for an open network. */
  readonly password: SecretSetting | undefined;
  /** An ISO 3166-1 alpha-2 code. */
  readonly country: string;
  readonly hidden: boolean;
}

/** Whether to turn each interface of the GPIO header on or off. */
type InterfaceSettings = { readonly [Name in InterfaceName]?: Setting<boolean> | undefined };

/** A setting that is undefined is left unchanged on the Pi. */
export interface CardSettings extends InterfaceSettings {
  readonly name?: Setting<string> | undefined;
  readonly setupCode?: SecretSetting | undefined;
  readonly joinToken?: SecretSetting | undefined;
  /** What the node gets when it joins a mesh. */
  readonly labels?: Setting<Labels> | undefined;
  readonly wifi?: Setting<Wifi> | undefined;
  readonly timeServers?: Setting<readonly string[]> | undefined;
  readonly sshKeys?: Setting<readonly string[]> | undefined;
  /** Whether the system partition is read-only. */
  readonly readOnlyRoot?: Setting<boolean> | undefined;
  /** Whether the card gets partitions for a second system, which system upgrades need. */
  readonly secondSystem?: Setting<boolean> | undefined;
  /** Whether the mesh's admins may deploy Compose apps. */
  readonly allowApps?: Setting<boolean> | undefined;
}

export interface CardReading {
  readonly settings: CardSettings;
  readonly problems: readonly CardProblem[];
  /** The text that the `range` of a secret refers to. */
  readonly text: string;
}

export const KEYS = [
  ...["name", "setup-code", "join-token", "labels", "wifi", "time-server", "ssh-key"],
  ...["read-only-root", "second-system", "allow-apps"],
  ...interfaceNames,
];
export const WIFI_KEYS = ["name", "password", "country", "hidden"];
const HOST_LABEL = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/i;
/** A WPA passphrase of 8 to 63 ASCII characters, or the key derived from one. */
const WIFI_PASSWORD = /^(?:[ -~]{8,63}|[0-9a-f]{64})$/i;

/**
 * Reads the file, whatever editor wrote it. A wrong setting leaves the others in force, unless it puts their meaning in
 * doubt. After a syntax error, none is in force.
 */
export function readCardSettings(bytes: Uint8Array): CardReading {
  if (bytes.length > MAX_TYPED_FILE_BYTES)
    return { settings: {}, problems: [{ line: 1, message: "the file is larger than 1 MiB" }], text: "" };
  // Text that was copied from a web page has no-break spaces inside quotes, too.
  const typed = decodeTyped(bytes).replaceAll("\u00A0", " ");
  const { text, root, problems } = parseTypedYaml(typed, [...KEYS, ...WIFI_KEYS]);
  if (root === undefined) return { settings: {}, problems, text };
  const reader = new CardReader();
  const found = reader.map(root, KEYS, "", ["time-server", "ssh-key"]);
  const settings = settingsOf(found, reader);
  const doubts = reader.problems.length === 0 ? [] : doubtsAbout(settings, root, reader);
  for (const { key, message } of doubts) reader.add(settings[key]?.line ?? 1, message);
  const withheld = Object.fromEntries(doubts.map(({ key }) => [key, undefined]));
  return { settings: { ...settings, ...withheld }, problems: reader.problems, text };
}

interface Doubt {
  readonly key: keyof CardSettings;
  readonly message: string;
}

/** The settings that are valid by themselves, but may mean something else because of a wrong line. */
function doubtsAbout(settings: CardSettings, root: TypedNode, reader: CardReader): Doubt[] {
  const entries = root.kind === "map" ? root.entries : [];
  const entryOf = (key: string) => entries.findLast((entry) => matchKey(entry.key, KEYS) === key);
  const unknown = entries.filter(({ key }) => matchKey(key, KEYS) === undefined);
  const hasStrayWifiKey = unknown.some(({ key }) => matchKey(key, WIFI_KEYS) !== undefined);
  const { name, wifi, readOnlyRoot } = settings;
  const doubts: Doubt[] = [];

  const wifiEntry = entryOf("wifi");
  const wifiLines = wifiEntry?.value.kind === "map" ? wifiEntry.value.entries : [];
  const isWifiNamed = wifiLines.some(({ key }) => matchKey(key, ["name"]) !== undefined);
  const followsWifi = wifiLines.length > 0 && (name?.line ?? 0) > (wifiEntry?.line ?? 0);
  if (name !== undefined && !isWifiNamed && (hasStrayWifiKey || followsWifi)) {
    const message =
      "name was not applied: it may be the Wi-Fi network's name. Indent the Wi-Fi settings below `wifi:`";
    doubts.push({ key: "name", message });
  }
  if (wifi !== undefined && (hasStrayWifiKey || (unknown.length > 0 && wifi.value.password === undefined))) {
    const message =
      "wifi was not applied: an unknown setting may belong to it. Indent its lines below `wifi:`";
    doubts.push({ key: "wifi", message });
  }
  // The partitions are made only once, so a second system cannot be added after the typo is corrected.
  const mayWantSecondSystem =
    settings.secondSystem === undefined &&
    (unknown.length > 0 || reader.hasProblemAt(entryOf("second-system")?.line));
  if (readOnlyRoot?.value === true && mayWantSecondSystem) {
    const message =
      "read-only-root was not applied: it partitions the card, so correct the other lines first";
    doubts.push({ key: "readOnlyRoot", message });
  }
  return doubts;
}

function settingsOf(found: ReadonlyMap<string, TypedNode>, reader: CardReader): CardSettings {
  const wifi = found.get("wifi");
  return {
    name: reader.text(found.get("name"), {
      expected: "name: expected letters from a to z, digits and dashes, such as pi-kitchen",
      parse: (text) => (HOST_LABEL.test(text) ? text.toLowerCase() : undefined),
    }),
    setupCode: reader.secret(found.get("setup-code"), secretRules["setup-code"]),
    joinToken: reader.secret(found.get("join-token"), secretRules["join-token"]),
    labels: labelsOf(found.get("labels"), reader),
    wifi: wifi && wifiOf(wifi, reader),
    timeServers: reader.list(found.get("time-server"), {
      expected: "time-server: expected a name or an address, such as 192.168.1.1",
      parse: timeServersIn,
    }),
    sshKeys: reader.list(found.get("ssh-key"), {
      expected:
        "ssh-key: expected a public key on one line, as in the file id_ed25519.pub: ssh-ed25519 AAAA...",
      parse: publicKeysIn,
    }),
    ...Object.fromEntries(interfaceNames.map((name) => [name, reader.yesOrNo(found.get(name), name)])),
    readOnlyRoot: reader.yesOrNo(found.get("read-only-root"), "read-only-root"),
    secondSystem: reader.yesOrNo(found.get("second-system"), "second-system"),
    allowApps: reader.yesOrNo(found.get("allow-apps"), "allow-apps"),
  };
}

function timeServersIn(text: string): string[] | undefined {
  const servers = text
    .split(/[\s,]+/)
    .map(withoutQuotes)
    .filter((word) => word !== "");
  // A name cannot end in a number: that is an address with a typo.
  const isName = (word: string): boolean =>
    word.length < 254 &&
    !/(?:^|\.)\d+$/.test(word) &&
    word.split(".").every((label) => HOST_LABEL.test(label));
  return servers.every((server) => isIP(server) !== 0 || isName(server)) ? servers : undefined;
}

function wifiOf(node: TypedNode, reader: CardReader): Setting<Wifi> | undefined {
  const before = reader.refusals;
  const found = reader.map(node, WIFI_KEYS, "wifi: ");
  const name = reader.text(found.get("name"), {
    expected: "wifi name: expected at most 32 characters",
    // Routers store accents composed, while text that was copied on a Mac may have them decomposed.
    parse: (text) => (Buffer.byteLength(text.normalize()) <= 32 ? text.normalize() : undefined),
    exact: true,
  });
  const password = reader.secret(found.get("password"), {
    expected:
      "wifi password: expected 8 to 63 letters, digits and symbols. For an open network, remove this line",
    parse: (text) => (WIFI_PASSWORD.test(text) ? text : undefined),
    exact: true,
    keepsTaken: true,
  });
  const country = reader.text(found.get("country"), {
    expected: "wifi country: expected two letters (an ISO 3166 code), such as DE, or GB for the UK",
    parse: parseCountryCode,
  });
  const hidden = reader.yesOrNo(found.get("hidden"), "wifi hidden");
  const { line } = node;
  if (reader.refusals > before) return undefined;
  if (name === undefined || country === undefined) {
    return reader.add(
      line,
      `wifi: ${name === undefined ? "name" : "country"} is missing. Expected name, password and country (two letters), each on its own indented line`,
    );
  }
  return {
    line,
    value: { name: name.value, password, country: country.value, hidden: hidden?.value ?? false },
  };
}
