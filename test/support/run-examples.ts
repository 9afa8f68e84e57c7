import { spawn } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { zstdCompressSync } from "node:zlib";
import { bundleDirectory, repositoryRoot } from "../../scripts/processes.ts";
import { nodeOf } from "./acts.ts";
import type { Example } from "./examples.ts";
import type { Cleanup, PeerProcess } from "./peer-process.ts";

/** A mesh of two nodes, pi-a and pi-b, on which the manual's examples run. */
export interface TriedMesh {
  /** Plain HTTP URL of each node's UI. */
  readonly urls: readonly [string, string];
  readonly nodes: readonly [string, string];
  readonly userName: string;
  readonly password: string;
  readonly apiToken: string;
  /** In PEM. */
  readonly rootCertificate: string;
  /** pi-a's data directory. */
  readonly dataDirectory: string;
  /** Holds what the pages share to save time: a login, and pictl's compile cache. */
  readonly sharedDirectory: string;
  /** More values for the pages' comments to refer to, as in `["{ntfy topic}", url]`. */
  readonly facts?: readonly (readonly [string, string])[];
}

/** Describes two running peers for {@link runExamples}. */
export async function triedMeshOf(
  cleanup: Cleanup,
  first: PeerProcess,
  second: PeerProcess,
): Promise<TriedMesh> {
  return {
    ...first.access,
    urls: [first.url, second.url],
    nodes: [await nodeOf(first), await nodeOf(second)],
    rootCertificate: await (await fetch(`${first.url}/root.pem`)).text(),
    dataDirectory: first.dataDirectory,
    sharedDirectory: cleanup.temporaryDirectory(),
  };
}

/** Commands that run until Ctrl-C are interrupted after this long. */
const PATIENCE_S = 5;

/** `e_machine` of ELF's header. */
const EM_AARCH64 = 183;

/** Readers are logged in. */
const LOGIN = 'pictl login "$PAGE" --user "$USER_NAME" --fingerprint "$FINGERPRINT"\n';
const SHARED_LOGIN = `[ -e "$LOGIN_FILE" ] || PICTL_CONFIG=$LOGIN_FILE ${LOGIN}cp -p "$LOGIN_FILE" "$PICTL_CONFIG"\n`;

const PRELUDE = `set -eo pipefail
pictl() {
  case " $* " in
    *" --watch "* | *" logs"*" -f "*) NODE=$RUNTIME timeout --signal=INT ${PATIENCE_S} "$PICTL" "$@" || [ $? = 124 ] ;;
    *) NODE=$RUNTIME "$PICTL" "$@" ;;
  esac
}
`;

/**
 * Runs a page's examples from top to bottom in one shell, as a reader would.
 *
 * @param directory an empty working directory, or the one in which the page's earlier examples ran
 * @returns the error and the example that caused it; undefined on success
 */
export async function runExamples(
  examples: readonly Example[],
  mesh: TriedMesh,
  directory: string,
): Promise<string | undefined> {
  const home = join(directory, "home");
  if (!existsSync(home)) prepareDirectory(directory, home, mesh);
  const steps = examples.map((example, index) => {
    const place = `${example.file}:${example.line}`;
    const filled = fillIn(example, mesh);
    if (example.savedAs !== undefined)
      return `cat > ${example.savedAs} <<'END_OF_FILE'\n${filled}\nEND_OF_FILE\n`;
    if (example.language === "python")
      return `echo "@ ${place}" >&2\npython3 - <<'END_OF_FILE'\n${filled}\nEND_OF_FILE\n`;
    if (example.language !== "ts") return `echo "@ ${place}" >&2\n${commandsOf(example.language, filled)}\n`;
    const program = join(directory, `example-${index}.ts`);
    writeFileSync(program, `const token = ${JSON.stringify(mesh.apiToken)};\n${filled}\n`);
    return `echo "@ ${place}" >&2\n"$RUNTIME" --disable-warning=ExperimentalWarning ${program}\n`;
  });
  const child = spawn("bash", ["-c", PRELUDE + loginFor(steps.join("")) + steps.join("")], {
    cwd: directory,
    stdio: ["ignore", "pipe", "pipe"],
    env: {
      PATH: process.env.PATH,
      HOME: home,
      CURL_HOME: home,
      RUNTIME: process.execPath,
      PICTL: join(bundleDirectory, "pictl"),
      PICTL_CONFIG: join(home, "pictl.json"),
      LOGIN_FILE: join(mesh.sharedDirectory, "pictl.json"),
      XDG_CACHE_HOME: mesh.sharedDirectory,
      PICTL_PASSWORD: mesh.password,
      PAGE: mesh.urls[0].replace("http:", "https:"),
      USER_NAME: mesh.userName,
      FINGERPRINT: new X509Certificate(mesh.rootCertificate).fingerprint256,
      TOKEN: mesh.apiToken,
      NODE_EXTRA_CA_CERTS: join(directory, "root.pem"),
    },
  });
  const ended = new Promise<number>((resolve) => child.on("close", (code) => resolve(code ?? 1)));
  const [said, complaints, code] = await Promise.all([text(child.stdout), text(child.stderr), ended]);
  if (code === 0) return undefined;
  return `${complaints.slice(complaints.lastIndexOf("@ "))}\n${said.slice(-1_000)}`;
}

/** Creates the files that the manual expects a reader to have. */
function prepareDirectory(directory: string, home: string, mesh: TriedMesh): void {
  mkdirSync(join(directory, "node_modules", "@pi-controller"), { recursive: true });
  mkdirSync(home);
  symlinkSync(
    join(repositoryRoot, "packages", "client"),
    join(directory, "node_modules", "@pi-controller", "client"),
  );
  writeFileSync(join(directory, "root.pem"), mesh.rootCertificate);
  writeK3sFiles(directory);
  writeFileSync(join(directory, "package.json"), '{ "type": "module" }');
  // An error response fails the command.
  writeFileSync(join(home, ".curlrc"), "fail-with-body\n");
}

/** A page that logs in or out may end the login that it starts with, so it gets its own. */
function loginFor(script: string): string {
  if (/pictl log(in|out)/.test(script)) return LOGIN;
  return script.includes("pictl ") ? SHARED_LOGIN : "";
}

/** Stand-ins for downloaded files; too short to run. */
function writeK3sFiles(directory: string): void {
  const program = Buffer.alloc(64);
  program.write("\x7fELF\x02\x01", "latin1");
  program.writeUInt16LE(EM_AARCH64, 18);
  writeFileSync(join(directory, "k3s-arm64"), program);
  writeFileSync(join(directory, "k3s-airgap-images-arm64.tar.zst"), zstdCompressSync(Buffer.alloc(10_240)));
}

/** Fills in placeholders as a reader would, such as the address of their node. */
export function fillIn({ replacements, text: written }: Example, mesh: TriedMesh): string {
  const { dataDirectory, nodes, password, urls } = mesh;
  const [first, second] = urls;
  const secure = first.replace("http:", "https:");
  const facts: readonly (readonly [string, string])[] = [
    ["{node a}", nodes[0]],
    ["{node b}", nodes[1]],
    ["{page}", secure],
    ["{fingerprint}", new X509Certificate(mesh.rootCertificate).fingerprint256],
    ...(mesh.facts ?? []),
  ];
  const common: readonly (readonly [string, string])[] = [
    ["//pi-a.local:8080", `//${new URL(first).host}`],
    ["//pi-b.local:8080", `//${new URL(second).host}`],
    ["http://127.0.0.1:8080", first],
    ["http://127.0.0.1:8081", second],
    [".../pi-a/", `${dataDirectory}/`],
    ['"password":"..."', `"password":"${password}"`],
  ];
  return [...replacements, ...common, ...facts].reduce(
    (filled, [from, to]) => filled.replaceAll(from, () => to),
    written,
  );
}

/** For a console block, returns the typed commands without their output. */
function commandsOf(language: string, filled: string): string {
  if (language !== "console") return filled;
  return filled
    .split("\n")
    .flatMap((line) => (line.startsWith("$ ") ? [line.slice(2)] : []))
    .join("\n");
}
