import { once } from "node:events";
import { readFileSync } from "node:fs";
import { stepAt, totpCode } from "@pi-controller/trust/totp";
import { WebSocket } from "ws";
import { type Cleanup, PeerProcess, type PeerProcessOptions } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";
import { withoutNewParts, withoutRestoreToken } from "./corrected.ts";
import { callGrpc } from "./grpc.ts";
import { differences, fill, type Names } from "./match.ts";
import type { StartedPeers } from "./start-peers.ts";

/** Names for values of the answer or the messages, with the path of each. The path `text` is the whole body. */
type Kept = Readonly<Record<string, string>>;

/** A request that a program made of a peer of the released version, and its answer. */
export interface Request {
  /** Method and path, or `RPC` and a gRPC method. Of a whole URL, only the path and query count. */
  readonly ask: string;
  /** Which peer; `pi-a` by default. */
  readonly at?: string;
  /** Name of a token or cookie; `program` unless it says another one, or `nobody`. */
  readonly as?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: unknown;
  /** Name of a second factor's key. `{code}` is then what an authenticator app shows at the peer's time. */
  readonly codeOf?: string;
  /** Path of a file to upload instead of a body. */
  readonly file?: string;
  /** The request is repeated until the answer matches this. */
  readonly until?: unknown;
  readonly keep?: Kept;
  /** Paths of the fields to record, in the body or its items; all by default. */
  readonly only?: readonly string[];
  readonly answer: Answer;
}
/** Opens a named stream, and checks the messages received on it since. */
export interface Listening {
  readonly open: string;
  readonly stream: string;
}
export interface Hearing {
  readonly hear: string;
  readonly keep?: Kept;
  readonly messages: readonly unknown[];
}
/** Stops a peer, or starts it on its data directory. */
export interface Switching {
  readonly turn: "off" | "on";
  readonly at: string;
}
export type Step = Request | Listening | Hearing | Switching;
export interface Part {
  readonly about: string;
  readonly steps: readonly Step[];
}
export interface Answer {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: unknown;
}

/** Long enough for a cluster to start on a busy machine. */
const WITHIN_MS = 150_000;
/** The headers that programs rely on. */
const HEADERS = ["allow", "content-type", "etag", "location", "retry-after", "set-cookie"];
const NOBODY = "nobody";

/** Replays a recorded session against peers. */
export class Player {
  /** What the session has named so far. */
  readonly names: Names;
  readonly #cleanup: Cleanup;
  readonly #nodes: readonly PeerProcessOptions[];
  readonly #peers: Map<string, PeerProcess>;
  readonly #streams = new Map<string, unknown[]>();
  /** The latest answer's body, unparsed. */
  #text = "";

  constructor(cleanup: Cleanup, { names, nodes, peers }: StartedPeers) {
    this.#nodes = nodes;
    this.#cleanup = cleanup;
    this.#peers = new Map(peers.map((peer) => [peer.name, peer]));
    this.names = names;
  }

  /** @returns the step's result, in the recorded format */
  async play(step: Step): Promise<unknown> {
    if ("open" in step) return this.#listen(step);
    if ("turn" in step)
      return step.turn === "on" ? this.#turnOn(step.at) : this.peer(step.at).kill("SIGTERM");
    const answer = "hear" in step ? await this.#hear(step) : await this.#askUntil(step);
    for (const [name, path] of Object.entries(step.keep ?? {})) {
      const value = path === "text" ? this.#text : path.split(".").reduce<unknown>(fieldOf, answer);
      if (typeof value !== "string") {
        throw new Error(`Cannot keep ${name}: there is no ${path} in ${JSON.stringify(answer)}`);
      }
      this.names.set(name, value);
    }
    return answer;
  }

  /** Plays steps. @returns where the results differ from the recording */
  async differences(steps: readonly Step[]): Promise<string[]> {
    const found: string[] = [];
    for (const step of steps) {
      const now = await this.play(step);
      if ("open" in step || "turn" in step) continue;
      const [name, then] =
        "ask" in step ? [step.ask, step.answer] : [`stream of ${step.hear}`, step.messages];
      found.push(...differences(fill(then, this.names), now).map((line) => `${name}: ${line}`));
    }
    return found;
  }

  /** A peer gets a new port at each start, so it is told where the others are. */
  async #turnOn(name: string): Promise<void> {
    const node = this.#nodes.find((each) => each.name === name);
    if (node === undefined) throw new Error(`There is no ${name}`);
    const running = [...this.#peers.values()].filter((peer) => peer.running);
    const flags = [...(node.flags ?? []), ...running.flatMap(({ meshAddress }) => ["--join", meshAddress])];
    this.#peers.set(name, this.#cleanup.peer(await PeerProcess.start({ ...node, flags })));
  }

  async #hear({ hear, messages }: Hearing): Promise<readonly unknown[]> {
    const heard = this.#streams.get(hear) ?? [];
    const isThere = () => heard.length >= messages.length;
    await waitFor(`${messages.length} messages of ${hear}`, isThere, { withinMs: WITHIN_MS });
    return heard.splice(0, messages.length);
  }

  async #askUntil(step: Request): Promise<Answer> {
    if (step.until === undefined) return this.#ask(step);
    const isThere = async () => {
      const answer = await this.#ask(step);
      const missing = differences(fill(step.until, this.names), answer);
      if (missing.length > 0) throw new Error([...missing, JSON.stringify(answer.body)].join("\n"));
      return answer;
    };
    return waitFor(step.ask, isThere, { withinMs: WITHIN_MS, everyMs: 250 });
  }

  async #ask(step: Omit<Request, "answer">): Promise<Answer> {
    const [method = "", path = ""] = fill(step.ask, this.names).split(" ");
    const { url } = this.peer(step.at);
    if (method === "RPC") {
      const token = this.names.get(step.as ?? "program");
      return callGrpc(url, { method: path, request: fill(step.body, this.names), token });
    }
    if (step.codeOf !== undefined) {
      const peerTimeMs = Date.parse((await fetch(`${url}/healthz`)).headers.get("date") ?? "");
      this.names.set("code", totpCode(this.names.get(step.codeOf) ?? "", stepAt(peerTimeMs)));
    }
    const content = contentOf(fill(step, this.names));
    const { pathname, search } = new URL(path, url);
    const answer = await fetch(url + pathname + search, {
      method,
      redirect: "manual",
      headers: {
        ...this.#credential(step.as),
        ...(content && { "content-type": content.type }),
        ...fill(step.headers ?? {}, this.names),
      },
      ...(content && { body: content.body }),
      signal: AbortSignal.timeout(WITHIN_MS),
    });
    const text = await answer.text();
    this.#text = text;
    const headers = HEADERS.flatMap((name) => {
      const value = answer.headers.get(name)?.split(";")[0];
      return value === undefined ? [] : [[name, value]];
    });
    return {
      status: answer.status,
      headers: Object.fromEntries(headers) as Record<string, string>,
      ...(text === ""
        ? {}
        : {
            body: withoutNewParts(
              step.ask,
              withoutRestoreToken(step.ask, readBody(text, answer.headers.get("content-type") ?? "")),
            ),
          }),
    };
  }

  async #listen({ open, stream }: Listening): Promise<undefined> {
    const url = this.peer(undefined).url.replace("http", "ws") + fill(open, this.names);
    const socket = new WebSocket(url, { headers: this.#credential(undefined) });
    this.#cleanup.add(() => socket.terminate());
    const heard: unknown[] = [];
    this.#streams.set(stream, heard);
    socket.on("message", (data: Buffer) => heard.push(...singly(JSON.parse(data.toString()))));
    await once(socket, "open");
  }

  get peers(): readonly PeerProcess[] {
    return [...this.#peers.values()];
  }

  peer(name = "pi-a"): PeerProcess {
    const peer = this.#peers.get(name);
    if (peer === undefined) throw new Error(`There is no ${name}`);
    return peer;
  }

  #credential(name = "program"): Readonly<Record<string, string>> {
    const value = this.names.get(name);
    if (name === NOBODY || value === undefined) return {};
    return value.includes("=") ? { cookie: value } : { authorization: `Bearer ${value}` };
  }
}

function contentOf({ body, file }: Pick<Request, "body" | "file">) {
  if (file !== undefined) return { type: "application/octet-stream", body: readFileSync(file) };
  return body === undefined ? undefined : { type: "application/json", body: JSON.stringify(body) };
}

function fieldOf(value: unknown, key: string): unknown {
  return (value as Readonly<Record<string, unknown>> | undefined)?.[key];
}

function readBody(text: string, mediaType: string): unknown {
  if (/json/.test(mediaType)) return JSON.parse(text);
  // For Prometheus text, keep only metric and label names, because the line count depends on the node count.
  if (text.startsWith("# HELP")) {
    const lines = text.split("\n").filter((line) => line !== "" && !line.startsWith("#"));
    return Object.fromEntries(
      lines.map((line) => [line.replace(/ \S+$/, "").replaceAll(/="(?:[^"\\]|\\.)*"/g, ""), true]),
    );
  }
  return text.split("\n")[0];
}

/** Splits a message into single changes, since their batching is random. */
function singly(message: unknown): readonly unknown[] {
  const { kind, changes } = message as { kind?: string; changes?: readonly unknown[] };
  if (kind === "heartbeat") return [];
  return kind === "changes" && changes !== undefined
    ? changes.map((change) => ({ ...(message as object), changes: [change] }))
    : [message];
}
