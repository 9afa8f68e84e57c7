// A real Prometheus on a host of its own, set up as the manual's guide says.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { json, logIn } from "./acts.ts";
import { Daemon } from "./daemon.ts";
import { examplesInSection } from "./examples.ts";
import { askFrom } from "./from-host.ts";
import type { Host } from "./namespaces.ts";
import type { Cleanup, PeerProcess } from "./peer-process.ts";

export interface Series {
  readonly metric: Readonly<Record<string, string>>;
  /** Of an instant query. */
  readonly value?: readonly [seconds: number, value: string];
  /** Of a range query. */
  readonly values?: readonly (readonly [seconds: number, value: string])[];
}

export interface Prometheus {
  log(): string;
  /** @returns the `data` of an answer of its HTTP API */
  ask<Data>(path: string, parameters?: Record<string, string>): Promise<Data>;
  query(query: string): Promise<readonly Series[]>;
  /** Starts it again, without the targets that it knew. */
  restart(): Promise<void>;
}

const steps = examplesInSection("docs/guides/prometheus.md", "Set up Prometheus");
const stepWith = (text: string): string => steps.find((step) => step.text.includes(text))?.text ?? "";

/** Creates a token that may get and list these resources; by default, those that the guide names. */
export async function scrapeToken(
  peer: PeerProcess,
  resources = /--scope get,list,resources=(\S+)/.exec(stepWith("--scope"))?.[1]?.split(","),
  namespaces?: readonly string[],
): Promise<string> {
  const verbs = ["get", "list"];
  const scope = [
    { verbs, resources, namespaces },
    { verbs, resources: ["metrics"] },
  ];
  const request = json("POST", {
    name: "prometheus",
    expiresInDays: 1,
    scope,
    password: peer.access.password,
  });
  const headers = { ...request.headers, ...(await logIn(peer, peer.access)) };
  const { body, status } = await peer.request("/api/v2/api-tokens", { ...request, headers });
  if (status !== 201) throw new Error(`Could not create a token: ${JSON.stringify(body)}`);
  return (body as { token: string }).token;
}

/** @param listed the two nodes that it asks for targets, as `address:port`. The first also supplies the files. */
export async function startPrometheus(
  cleanup: Cleanup,
  host: Host,
  { listed, token }: { readonly listed: readonly [string, string]; readonly token: string },
): Promise<Prometheus> {
  const directory = cleanup.temporaryDirectory();
  const download = async (path: string) => (await askFrom(host, `https://${listed[0]}${path}`)).text;
  const files = {
    token,
    "root.pem": await download("/root.pem"),
    "alerts.yml": await download("/manual/monitoring/alerts.yml"),
    // By default, an alert takes up to a minute.
    "prometheus.yml": `global: { evaluation_interval: 5s }\n${stepWith("scrape_configs")}`
      .replace("192.168.1.21:8080", listed[0])
      .replace("192.168.1.22:8080", listed[1]),
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
  const daemon = new Daemon([
    ...host.wrapper,
    "prometheus",
    `--config.file=${join(directory, "prometheus.yml")}`,
    `--storage.tsdb.path=${join(directory, "data")}`,
    "--web.listen-address=127.0.0.1:0",
  ]);
  cleanup.add(() => daemon.kill());
  let address: string | undefined;
  const start = () =>
    daemon.start((log) => {
      address = /"Listening on".* address=(\S+)/.exec(log)?.[1];
      return address !== undefined && log.includes("ready to receive web requests");
    });
  await start();
  async function ask<Data>(path: string, parameters: Record<string, string> = {}): Promise<Data> {
    const url = `http://${address}/api/v1/${path}?${new URLSearchParams(parameters).toString()}`;
    const { body, status } = await host.fetchJson(url);
    if (status !== 200) throw new Error(`${url}: ${JSON.stringify(body)}`);
    return (body as { data: Data }).data;
  }
  return {
    log: () => daemon.log,
    ask,
    query: async (query) => (await ask<{ result: Series[] }>("query", { query })).result,
    async restart() {
      await daemon.kill("SIGTERM");
      await start();
    },
  };
}
