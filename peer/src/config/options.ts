import { homedir, hostname } from "node:os";
import { join } from "node:path";
import { multiaddrTextSchema, nodeNameSchema, toNodeName } from "@pi-controller/schema";
import * as z from "zod";
import { placeOfData } from "../storage/data-place.ts";

/** How one setting is written on the command line, in the environment and in the file. */
export interface OptionDefinition {
  /** Key in the file, flag `--key`, and variable `PI_CONTROLLER_KEY`. */
  readonly key: string;
  /** What stands for the value in the help; none for a switch. */
  readonly placeholder?: string;
  /** May be given several times; separated by commas in the environment. */
  readonly list?: boolean;
  /** Never printed. */
  readonly secret?: boolean;
  readonly help: string;
  readonly schema: z.ZodType;
  readonly defaultValue: unknown;
}

const logLevels = ["debug", "info", "warn", "error"] as const;
/** The parts of a peer that log under a name of their own. */
export const logComponents = [
  "api",
  "audit",
  "backups",
  "certificates",
  "clusters",
  "connector",
  "discovery",
  "documents",
  "enrolment",
  "events",
  "files",
  "firewall",
  "gpio",
  "hardware",
  "kubernetes",
  "membership",
  "mesh",
  "mesh-address",
  "metrics",
  "network",
  "operations",
  "peer",
  "provisioning",
  "upgrades",
  "roster",
  "sessions",
  "systemd",
  "trust",
  "users",
] as const;
export type LogComponent = (typeof logComponents)[number];

const LOG_LEVELS_EXPECTED = `must be ${logLevels.join(", ")}, or levels by component such as info,mesh=debug`;
const LOG_LEVELS =
  /^((debug|info|warn|error)|[a-z-]+=(debug|info|warn|error))(,((debug|info|warn|error)|[a-z-]+=(debug|info|warn|error)))*$/;

/** Whether `host:port` has a port that there is; a host alone and a bare IPv6 address have none. */
function hasPortInRange(text: string): boolean {
  const [, digits] = /^[^:]*:(\d+)$|\]:(\d+)$/.exec(text)?.filter((part) => part !== undefined) ?? [];
  return digits === undefined || (Number(digits) >= 1 && Number(digits) <= 65_535);
}

/** Whether every component that levels are asked for is one: a mistyped one would be quiet for ever. */
function namesComponents(levels: string): boolean {
  const known: ReadonlySet<string> = new Set(logComponents);
  return levels
    .split(",")
    .filter((item) => item.includes("="))
    .every((item) => known.has(item.split("=")[0] ?? ""));
}

/** A number, or its decimal digits: coercion would take an empty value for 0, and `true` for 1. */
function number(expected: string, least: number, most: number) {
  return z
    .union(
      [
        z.number(),
        z
          .string()
          .regex(/^\d{1,15}$/)
          .transform(Number),
      ],
      expected,
    )
    .pipe(z.int(expected).min(least, expected).max(most, expected));
}

const port = number("must be a port from 1 to 65535, or 0 for any free port", 0, 65_535);

/** YAML 1.1 and people know more words for it than YAML 1.2. */
export const flag = z.union(
  [z.boolean(), z.stringbool({ truthy: ["true", "yes", "on", "1"], falsy: ["false", "no", "off", "0"] })],
  "must be true or false",
);

const webAddress = z.url({
  protocol: /^https?$/,
  error: "must be a URL such as https://mirror.example.org/k3s",
});

const boards = ["pi-5", "pi-4", "pi-3", "pi-zero-2w"] as const;

/** @param stateDirectory what systemd has made for the service: one or more, with colons between them */
function defaultDataDirectory(stateDirectory = ""): string {
  const usual =
    process.getuid?.() === 0 ? "/var/lib/pi-controller" : join(homedir(), ".local/share/pi-controller");
  const [given = ""] = stateDirectory.split(":");
  return given === "" ? usual : placeOfData(given, usual);
}

/** Every setting of a peer, in the order of the help. */
export const optionDefinitions = [
  {
    key: "data-dir",
    placeholder: "DIRECTORY",
    help: "directory for identity, keys, documents and events",
    schema: z.string("must be a directory").min(1, "must be a directory"),
    defaultValue: defaultDataDirectory(process.env.STATE_DIRECTORY),
  },
  {
    key: "name",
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
    key: "trusted-proxy",
    placeholder: "ADDRESS",
    list: true,
    help: "address or network of a reverse proxy whose X-Forwarded headers are trusted; see docs/proxies.md",
    schema: z.array(
      z.union(
        [z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()],
        "must be addresses or networks such as 127.0.0.1",
      ),
    ),
    defaultValue: [],
  },
  {
    key: "hsts",
    help: "make browsers use only HTTPS, for a year; turn it on once all your browsers trust the root certificate",
    schema: flag,
    defaultValue: false,
  },
  {
    key: "setup-code-file",
    placeholder: "FILE",
    help: "file with the set-up code of a new peer; without one, a code is generated at the first start",
    schema: z.string("must be a file"),
    // People who flash a card can write here: it shows as a drive.
    defaultValue: "/boot/firmware/setup-code",
  },
  {
    key: "join-token-file",
    placeholder: "FILE",
    help: "file with a join token, which lets this peer join a mesh automatically; erased after use",
    schema: z.string("must be a file"),
    defaultValue: "/boot/firmware/join-token",
  },
  {
    key: "join",
    placeholder: "PEER",
    list: true,
    help: "peer to connect to on another network: host, host:port or multiaddr; a name may stand for several peers",
    schema: z.array(
      z.union(
        [
          multiaddrTextSchema,
          z
            .string()
            .regex(/^(\[[0-9A-Fa-f:]+\]|[A-Za-z0-9.-]+)(:\d{1,5})?$|^[0-9A-Fa-f:]+$/)
            .refine(hasPortInRange),
        ],
        "must be a multiaddr, a host or host:port",
      ),
    ),
    defaultValue: [],
  },
  {
    key: "mdns",
    help: "find peers on the local network by mDNS; turn it off with --no-mdns",
    schema: flag,
    defaultValue: true,
  },
  {
    key: "board",
    placeholder: "BOARD",
    help:
      `auto, or a simulated board: ${boards.map((board) => `simulated-${board}`).join(", ")}; a simulated one ` +
      "suffers from what is written into the file board-faults in the data directory: overheat, brown-out; its " +
      "pins do what the file simulated-pins says, as GPIO17 high",
    schema: z.enum(
      ["auto", ...boards.map((board) => `simulated-${board}` as const)],
      `must be auto or ${boards.map((board) => `simulated-${board}`).join(", ")}`,
    ),
    defaultValue: "auto",
  },
  {
    key: "gpio-driver",
    placeholder: "DRIVER",
    help: "gpiod (Linux kernel), pigpio (needs its daemon; not on a Pi 5), simulated, or auto",
    schema: z.enum(["auto", "gpiod", "pigpio", "simulated"], "must be auto, gpiod, pigpio or simulated"),
    defaultValue: "auto",
  },
  {
    key: "gpio-chip",
    placeholder: "LABEL",
    help: "label or name of the GPIO chip, such as gpiochip0, on machines other than a Raspberry Pi",
    schema: z.string("must be a label").max(64, "must have at most 64 characters"),
    defaultValue: "",
  },
  {
    key: "pigpiod",
    placeholder: "HOST:PORT",
    help: "address of the pigpio daemon",
    schema: z
      .string("must be host:port")
      .regex(/^([A-Za-z0-9.-]+|\[[0-9A-Fa-f:.]+\]):\d{1,5}$/, "must be host:port, such as 127.0.0.1:8888")
      .refine(hasPortInRange, "must be host:port, such as 127.0.0.1:8888"),
    defaultValue: "127.0.0.1:8888",
  },
  {
    key: "ui-dir",
    placeholder: "DIRECTORY",
    help: "directory of the web UI; by default the included one",
    schema: z.string("must be a directory"),
    defaultValue: "",
  },
  {
    key: "events-keep",
    placeholder: "COUNT",
    help: "number of events to keep in the local log",
    schema: number("must be a whole number from 100 to 10000000", 100, 10_000_000),
    defaultValue: 100_000,
  },
  {
    key: "events-keep-days",
    placeholder: "DAYS",
    help: "days to keep events in the local log",
    schema: number("must be a whole number of days from 1 to 3650", 1, 3_650),
    defaultValue: 30,
  },
  {
    key: "audit-keep",
    placeholder: "COUNT",
    help: "number of records to keep in the local audit log",
    schema: number("must be a whole number from 1000 to 10000000", 1_000, 10_000_000),
    defaultValue: 200_000,
  },
  {
    key: "audit-keep-days",
    placeholder: "DAYS",
    help: "days to keep records in the local audit log",
    schema: number("must be a whole number of days from 1 to 3650", 1, 3_650),
    defaultValue: 365,
  },
  {
    key: "session-idle-hours",
    placeholder: "HOURS",
    help: "hours until an unused browser session expires",
    schema: number("must be a whole number of hours from 1 to 720", 1, 720),
    defaultValue: 8,
  },
  {
    key: "session-days",
    placeholder: "DAYS",
    help: "days until a browser session expires at the latest",
    schema: number("must be a whole number of days from 1 to 90", 1, 90),
    defaultValue: 7,
  },
  {
    key: "tpm",
    help: "encrypt this peer's private keys so that only the TPM 2.0 of this machine opens them; needs tpm2-tools",
    schema: flag,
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
    key: "k3s-download-url",
    placeholder: "URL",
    help: "URL to download K3s releases from, followed by VERSION/FILE; change it to use a mirror",
    schema: webAddress,
    defaultValue: "https://github.com/k3s-io/k3s/releases/download",
  },
  {
    key: "k3s-channels-url",
    placeholder: "URL",
    help: "URL of the list of latest K3s versions; change it to use a mirror",
    schema: webAddress,
    defaultValue: "https://update.k3s.io/v1-release/channels",
  },
  {
    key: "import-dir",
    placeholder: "DIRECTORY",
    help: "directory to import K3s files from; by default `import` in the data directory",
    schema: z.string("must be a directory"),
    defaultValue: "",
  },
  {
    key: "log-level",
    placeholder: "LEVELS",
    help: `${logLevels.join(", ")}; or by component, such as info,mesh=debug. Components: ${logComponents.join(", ")}`,
    schema: z
      .string(LOG_LEVELS_EXPECTED)
      .regex(LOG_LEVELS, LOG_LEVELS_EXPECTED)
      .refine(namesComponents, `must only name these components: ${logComponents.join(", ")}`),
    defaultValue: "info",
  },
  {
    key: "log-format",
    placeholder: "FORMAT",
    help: "auto (pretty on a terminal), json or pretty",
    schema: z.enum(["auto", "json", "pretty"], "must be auto, json or pretty"),
    defaultValue: "auto",
  },
  {
    key: "recover",
    help: "move damaged files aside, and restore the data or the membership from other nodes",
    schema: flag,
    defaultValue: false,
  },
] as const satisfies readonly OptionDefinition[];
