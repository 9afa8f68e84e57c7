// The TLS clients that people install, each given the root certificate as docs/guides/names.md says.
//
// A client takes URLs as arguments, and prints a line for each: the status, or the error. It logs in with the variable TOKEN,
// or else with client.pem and client.key. These files and root.pem are in its working directory.
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Host } from "../namespaces.ts";
import type { Cleanup } from "../peer-process.ts";
import { PYTHON } from "../python.ts";

const run = promisify(execFile);

export const stockClients = ["curl", "requests", "urllib", "grpcio", "Node", "Go", "Java"] as const;
export type StockClient = (typeof stockClients)[number];

/** Shell commands. `$SOURCES` is this folder, and `$BUILT` has the compiled programs. */
const COMMANDS: Readonly<Record<StockClient, string>> = {
  curl: `login=(--cert client.pem --key client.key)
    [ -z "$TOKEN" ] || login=(--header "Authorization: Bearer $TOKEN")
    for url; do
      curl --silent --cacert root.pem "\${login[@]}" --output /dev/null --write-out '%{http_code} %{errormsg}\\n' "$url" || true
    done`,
  requests: '"$PYTHON" "$SOURCES/get.py" requests "$@"',
  urllib: '"$PYTHON" "$SOURCES/get.py" urllib "$@"',
  grpcio: '"$PYTHON" "$SOURCES/get.py" grpcio "$@"',
  Node: 'NODE_EXTRA_CA_CERTS=root.pem "$RUNTIME" "$SOURCES/get.ts" "$@"',
  Go: '"$BUILT/get" "$@"',
  Java: `[ -e root.p12 ] || keytool -importcert -noprompt -file root.pem -keystore root.p12 -storepass changeit
    options=(-Djavax.net.ssl.trustStore=root.p12 -Djavax.net.ssl.trustStorePassword=changeit)
    if [ -z "$TOKEN" ]; then
      openssl pkcs12 -export -in client.pem -inkey client.key -out client.p12 -passout pass:changeit
      options+=(-Djavax.net.ssl.keyStore=client.p12 -Djavax.net.ssl.keyStorePassword=changeit)
    fi
    java "\${options[@]}" -cp "$BUILT" Get "$@"`,
};

/** Compiles the clients in Go and Java. @returns their folder */
export async function buildClients(cleanup: Cleanup): Promise<string> {
  const built = cleanup.temporaryDirectory();
  const options = { cwd: import.meta.dirname, env: { ...process.env, GOTOOLCHAIN: "auto" } };
  await run("go", ["build", "-buildvcs=false", "-o", join(built, "get")], options);
  await run("javac", ["-d", built, "Get.java"], options);
  return built;
}

export interface LaptopOptions {
  readonly host: Host;
  /** From {@link buildClients}. */
  readonly built: string;
  /** The address of each name that it can resolve. */
  readonly names: Readonly<Record<string, string>>;
  /** The files in its working directory, by name. */
  readonly files: Readonly<Record<string, string>>;
  readonly token?: string;
}

/** A user's computer, with a working directory and an /etc/hosts of its own, and no name server. */
export class Laptop {
  readonly directory: string;
  readonly #options: LaptopOptions;

  constructor(cleanup: Cleanup, options: LaptopOptions) {
    this.#options = options;
    this.directory = cleanup.temporaryDirectory();
    const hosts = Object.entries(options.names).map(([name, address]) => `${address} ${name}\n`);
    const files = { ...options.files, hosts: hosts.join(""), "resolv.conf": "nameserver 127.0.0.1\n" };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(this.directory, name), text);
  }

  /** @returns for each URL, `200` or what went wrong */
  async get(client: StockClient, urls: readonly string[]): Promise<Record<string, string | undefined>> {
    const lines = (await this.shell(COMMANDS[client], urls)).split("\n");
    return Object.fromEntries(urls.map((url, index) => [url, lines[index]?.trim()]));
  }

  /** Runs a bash script. @returns what it prints */
  async shell(script: string, args: readonly string[] = []): Promise<string> {
    const { built, host, token } = this.#options;
    const mounts = "mount --bind hosts /etc/hosts; mount --bind resolv.conf /etc/resolv.conf";
    const [program, ...wrapper] = [...host.wrapper, "unshare", "--mount"];
    const places = { BUILT: built, PYTHON, RUNTIME: process.execPath, SOURCES: import.meta.dirname };
    const env = { ...places, PATH: process.env.PATH, HOME: this.directory, TOKEN: token };
    const command = [...wrapper, "bash", "-ec", `${mounts}\n${script}`, "bash", ...args];
    return (await run(program, command, { cwd: this.directory, env })).stdout;
  }
}
