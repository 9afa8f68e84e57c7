import { homedir, hostname } from "node:os";
import { join } from "node:path";
import { manifests } from "@pi-controller/catalog/manifests";
import {
  integerSetting,
  type Manifest,
  multiaddrTextSchema,
  nodeNameSchema,
  readHostPort,
  type SettingDefinition,
  type SettingsOf,
  type SettingValues,
  switchSetting,
  toNodeName,
} from "@pi-controller/schema";
import * as z from "zod";
import { placeOfData } from "../migrations/data-place.ts";
import type { FeatureManifest } from "./feature-manifest.ts";
import { logLevelSetting } from "./log-levels.ts";

const port = integerSetting("must be a port from 1 to 65535, or 0 for any free port", 0, 65_535);

const rateLimit = integerSetting("must be a whole number from 1 to 100000, counted per second", 1, 100_000);

const PUBLIC_URL = "must be a URL such as https://pi.example.org, without a password or a query";

const ONLY_TO_JOIN = "It is read only until the node has joined a mesh";

const boards = ["pi-5", "pi-4", "pi-3", "pi-zero-2w"] as const;

/** @param stateDirectory the state directories that systemd created for the service, separated by colons */
function defaultDataDirectory(stateDirectory = ""): string {
  const usual =
    process.getuid?.() === 0 ? "/var/lib/pi-controller" : join(homedir(), ".local/share/pi-controller");
  const [given = ""] = stateDirectory.split(":");
  return given === "" ? usual : placeOfData(given, usual);
}

/** The settings that belong to no feature, in the order of `--help`. */
const coreSettings = [
  {
    key: "data-dir",
    notSaved: "It depends on the machine's disks",
    placeholder: "DIRECTORY",
    help: "directory for identity, keys, documents and events",
    schema: z.string("must be a directory").min(1, "must be a directory"),
    defaultValue: defaultDataDirectory(process.env.STATE_DIRECTORY),
  },
  {
    key: "name",
    notSaved: "The node's name comes back by itself",
    placeholder: "NAME",
    help: "name of this node when it joins a mesh",
    schema: nodeNameSchema,
    defaultValue: toNodeName(hostname()),
  },
  {
    key: "port",
    placeholder: "PORT",
    help: "port of the API and the web UI (HTTPS; also HTTP from this machine); 0 for any free port",
    schema: port,
    defaultValue: 8080,
  },
  {
    key: "mesh-port",
    placeholder: "PORT",
    help: "port for connections from other peers; 0 for any free port",
    schema: port,
    defaultValue: 4101,
  },
  {
    key: "listen",
    placeholder: "ADDRESS",
    list: true,
    help: "IP address to listen on; 0.0.0.0 for all, 127.0.0.1 for this machine only; [::]:8443 also sets --port",
    schema: z.array(z.union([z.ipv4(), z.ipv6()], "must be IP addresses such as 127.0.0.1")).min(1),
    defaultValue: ["0.0.0.0"],
  },
  {
    key: "allow-from",
    placeholder: "CIDR",
    list: true,
    help: "network that can use the API and the web UI, such as 192.168.1.0/24; all by default",
    schema: z.array(z.union([z.cidrv4(), z.cidrv6()], "must be networks such as 192.168.1.0/24")),
    defaultValue: [],
  },
  {
    key: "host-name",
    placeholder: "NAME",
    list: true,
    help: "additional DNS name of this peer, such as that of a reverse proxy",
    schema: z.array(z.hostname("must be host names such as pi.example.org").max(253)),
    defaultValue: [],
  },
  {
    key: "public-url",
    placeholder: "URL",
    help: "address at which people open this node's web UI, for the links in alerts",
    schema: z
      .string(PUBLIC_URL)
      .max(200, "must have at most 200 characters")
      .refine(
        (url) => url === "" || (/^https?:\/\/[\w.:/~%[\]-]+$/.test(url) && URL.canParse(url)),
        PUBLIC_URL,
      ),
    defaultValue: "",
  },
  {
    key: "tls-cert",
    placeholder: "FILE",
    list: true,
    help: "PEM file with your own certificate and its chain, served for the host names that it covers; reloaded when it changes",
    schema: z.array(z.string("must be files").min(1, "must be files")),
    defaultValue: [],
  },
  {
    key: "tls-key",
    placeholder: "FILE",
    list: true,
    help: "PEM file with the private key of each --tls-cert, in the same order; leave it out if those files contain their keys",
    schema: z.array(z.string("must be files").min(1, "must be files")),
    defaultValue: [],
  },
  {
    key: "trusted-proxy",
    placeholder: "ADDRESS",
    list: true,
    help: "address or network of a reverse proxy whose X-Forwarded headers are trusted; see Proxies in the manual",
    schema: z.array(
      z.union(
        [z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()],
        "must be addresses or networks such as 127.0.0.1",
      ),
    ),
    defaultValue: [],
  },
  {
    key: "user-rate-limit",
    placeholder: "PER_SECOND",
    help: "API requests a second that this node accepts from one user",
    schema: rateLimit,
    defaultValue: 100,
  },
  {
    key: "address-rate-limit",
    placeholder: "PER_SECOND",
    help: "API requests a second that this node accepts from one address",
    schema: rateLimit,
    defaultValue: 100,
  },
  {
    key: "connection-rate-limit",
    placeholder: "PER_SECOND",
    help: "new connections a second that this node accepts from one address",
    schema: rateLimit,
    defaultValue: 30,
  },
  {
    key: "function-rate-limit",
    placeholder: "PER_SECOND",
    help: "calls of apps' functions a second that this node accepts from one user or address",
    schema: rateLimit,
    defaultValue: 2_000,
  },
  {
    key: "hsts",
    help: "make browsers use only HTTPS, for a year; turn it on once all your browsers trust the root certificate",
    schema: switchSetting,
    defaultValue: false,
  },
  {
    key: "setup-code-file",
    notSaved: ONLY_TO_JOIN,
    placeholder: "FILE",
    help: "file with the set-up code of a new peer; without one, a code is generated at the first start",
    schema: z.string("must be a file"),
    // The boot partition shows up as a drive on the computer that flashes the card.
    defaultValue: "/boot/firmware/setup-code",
  },
  {
    key: "join-token-file",
    notSaved: ONLY_TO_JOIN,
    placeholder: "FILE",
    help: "file with a join token, which lets this peer join a mesh automatically; erased after use",
    schema: z.string("must be a file"),
    defaultValue: "/boot/firmware/join-token",
  },
  {
    key: "join",
    placeholder: "PEER",
    list: true,
    help: "peer to connect to on another network: host, host:port or multiaddr; a name may resolve to several peers",
    schema: z.array(
      z.union(
        [
          multiaddrTextSchema,
          z
            .string()
            .regex(/^(\[[0-9A-Fa-f:]+\]|[A-Za-z0-9.-]+)(:\d{1,5})?$|^[0-9A-Fa-f:]+$/)
            .refine((text) => readHostPort(text) !== undefined),
        ],
        "must be a multiaddr, a host or host:port",
      ),
    ),
    defaultValue: [],
  },
  {
    key: "mdns",
    help: "find peers on the local network by mDNS; turn it off with --no-mdns",
    schema: switchSetting,
    defaultValue: true,
  },
  {
    key: "tolerated-stall-seconds",
    placeholder: "SECONDS",
    help: "how long another node may be silent before it is considered down; use the same value on all nodes",
    schema: integerSetting("must be a whole number of seconds from 2 to 60", 2, 60),
    defaultValue: 2,
  },
  {
    key: "board",
    notSaved: "Only tests and demos simulate a board",
    placeholder: "BOARD",
    help:
      `auto, or a simulated board: ${boards.map((board) => `simulated-${board}`).join(", ")}. To simulate ` +
      "a fault, write overheat or brown-out into the file board-faults in the data directory; to drive an input, " +
      "write a line such as GPIO17 high into simulated-pins",
    schema: z.enum(
      ["auto", ...boards.map((board) => `simulated-${board}` as const)],
      `must be auto or ${boards.map((board) => `simulated-${board}`).join(", ")}`,
    ),
    defaultValue: "auto",
  },
  {
    key: "ui-dir",
    notSaved: "It depends on how the peer was installed",
    placeholder: "DIRECTORY",
    help: "directory of the web UI; by default the bundled one",
    schema: z.string("must be a directory"),
    defaultValue: "",
  },
  {
    key: "events-keep",
    placeholder: "COUNT",
    help: "number of events to keep in the local log",
    schema: integerSetting("must be a whole number from 100 to 10000000", 100, 10_000_000),
    defaultValue: 100_000,
  },
  {
    key: "events-keep-days",
    placeholder: "DAYS",
    help: "days to keep events in the local log",
    schema: integerSetting("must be a whole number of days from 1 to 3650", 1, 3_650),
    defaultValue: 30,
  },
  {
    key: "audit-keep",
    placeholder: "COUNT",
    help: "number of records to keep in the local audit log",
    schema: integerSetting("must be a whole number from 1000 to 10000000", 1_000, 10_000_000),
    defaultValue: 200_000,
  },
  {
    key: "audit-keep-days",
    placeholder: "DAYS",
    help: "days to keep records in the local audit log",
    schema: integerSetting("must be a whole number of days from 1 to 3650", 1, 3_650),
    defaultValue: 365,
  },
  {
    key: "session-idle-hours",
    placeholder: "HOURS",
    help: "hours until an unused browser session expires",
    schema: integerSetting("must be a whole number of hours from 1 to 720", 1, 720),
    defaultValue: 8,
  },
  {
    key: "session-days",
    placeholder: "DAYS",
    help: "maximum lifetime of a browser session in days",
    schema: integerSetting("must be a whole number of days from 1 to 90", 1, 90),
    defaultValue: 7,
  },
  {
    key: "session-remember-days",
    placeholder: "DAYS",
    help: 'lifetime of a session with "Keep me logged in", in days; 0 removes that choice',
    schema: integerSetting("must be a whole number of days from 0 to 90", 0, 90),
    defaultValue: 30,
  },
  {
    key: "tpm",
    help: "encrypt this peer's private keys so that only the TPM 2.0 of this machine can decrypt them; needs tpm2-tools",
    schema: switchSetting,
    defaultValue: false,
  },
  {
    key: "login-group",
    placeholder: "GROUP",
    help: "Unix group whose members use pictl on this machine without a login; none turns that off",
    schema: z
      .string("must be a Unix group")
      .regex(/^[A-Za-z_][A-Za-z0-9_.-]{0,31}$/, "must be a Unix group such as pi-controller-admin, or none"),
    defaultValue: "pi-controller-admin",
  },
  {
    key: "oidc-issuer",
    placeholder: "URL",
    help: "URL of an OpenID provider for logins; set its redirect URI to https://NODE:8080/api/v1/oidc/callback, with the name and port (--port) of this page",
    schema: z.union([z.literal(""), z.url()], "must be a URL such as https://login.example.org"),
    defaultValue: "",
  },
  {
    key: "oidc-client-id",
    placeholder: "ID",
    help: "client id of this mesh at the OpenID provider",
    schema: z.string("must be a client id").max(255),
    defaultValue: "",
  },
  {
    key: "oidc-client-secret-file",
    placeholder: "FILE",
    help: "file with the client secret for the OpenID provider; leave it out for a public client with PKCE",
    schema: z.string("must be a file"),
    defaultValue: "",
  },
  {
    key: "oidc-label",
    placeholder: "TEXT",
    help: "name of the OpenID provider on the login page",
    schema: z.string("must be text").max(60),
    defaultValue: "single sign-on",
  },
  {
    key: "oidc-second-factor-acr",
    placeholder: "VALUE",
    help: "acr value with which the OpenID provider confirms a second factor; always: it asks everybody for one",
    schema: z.string("must be text").regex(/^\S{0,255}$/, "must be one value, without spaces"),
    defaultValue: "",
  },
  {
    key: "import-dir",
    placeholder: "DIRECTORY",
    help: "directory to import K3s files from; by default `import` in the data directory",
    schema: z.string("must be a directory"),
    defaultValue: "",
  },
  logLevelSetting,
  {
    key: "log-format",
    placeholder: "FORMAT",
    help: "auto (pretty on a terminal), json or pretty",
    schema: z.enum(["auto", "json", "pretty"], "must be auto, json or pretty"),
    defaultValue: "auto",
  },
  {
    key: "recover",
    notSaved: "It is for one start from a damaged card",
    help: "move damaged files aside, and restore the data or the membership from other nodes",
    schema: switchSetting,
    defaultValue: false,
  },
] as const satisfies readonly SettingDefinition[];

/** Every setting of a peer: its own, followed by those in the manifests of its features. */
export const settingDefinitions: readonly SettingDefinition[] = [
  ...coreSettings,
  ...Object.values(manifests).flatMap(({ settings = [] }: Manifest) => settings),
];

/** The validated values of `settingDefinitions`, by their keys in camel case. */
export type Settings = SettingValues<(typeof coreSettings)[number]> & SettingsOf<FeatureManifest>;
