import type { IncomingMessage } from "node:http";
import { createInterface } from "node:readline";
import type { HttpsClient } from "../client/https.ts";
import { type JsonObject, objectsAt, scalarAt, textAt, valueAt } from "../client/object.ts";
import type { Member } from "./etcd.ts";
import { StoreUnavailableError } from "./store.ts";

/** etcd gives up on a request that most members don't answer after 7 s. */
const TIMEOUT_MS = 10_000;

/** A client for one etcd member, using the JSON API (`/v3`), which needs no gRPC. */
export class EtcdClient {
  readonly #https: HttpsClient;
  readonly #url: string;

  /** @param url of the member, as `https://10.0.0.2:2379` */
  constructor(https: HttpsClient, url: string) {
    this.#https = https;
    this.#url = url;
  }

  /** @throws StoreUnavailableError with etcd's message */
  async call(name: string, request: JsonObject): Promise<JsonObject> {
    const body = JSON.stringify(request);
    const answer = await this.#https
      .ask(`${this.#url}/v3/${name}`, { method: "POST", body, timeoutMs: TIMEOUT_MS })
      .catch((error: unknown) => {
        throw new StoreUnavailableError("etcdserver: request timed out", { cause: error });
      });
    const result = JSON.parse(answer.body) as JsonObject;
    if (answer.status !== 200)
      throw new StoreUnavailableError(textAt(result, "message") ?? answer.statusText);
    return result;
  }

  /** Calls a streaming method, which returns one line per message. */
  async stream(name: string, request: JsonObject, onMessage: (result: JsonObject) => void): Promise<void> {
    const options = { method: "POST", body: JSON.stringify(request) };
    const response: IncomingMessage = await this.#https.open(`${this.#url}/v3/${name}`, options);
    for await (const line of createInterface({ input: response })) {
      const message = JSON.parse(line) as JsonObject;
      const failure = textAt(message, "error", "message");
      if (failure !== undefined) throw new StoreUnavailableError(failure);
      onMessage((message.result ?? {}) as JsonObject);
    }
  }

  async members(): Promise<Member[]> {
    return toMembers(await this.call("cluster/member/list", { linearizable: false }));
  }

  /** Adds a learner, which receives all data before it counts towards the majority. @returns all members */
  async addLearner(peerUrl: string): Promise<Member[]> {
    return toMembers(await this.call("cluster/member/add", { peerURLs: [peerUrl], isLearner: true }));
  }

  async setPeerUrl(id: string, peerUrl: string): Promise<void> {
    await this.call("cluster/member/update", { ID: id, peerURLs: [peerUrl] });
  }

  async promote(id: string): Promise<void> {
    await this.call("cluster/member/promote", { ID: id });
  }

  async remove(id: string): Promise<void> {
    await this.call("cluster/member/remove", { ID: id });
  }

  /** All data of the member, as `etcdutl snapshot restore` takes it. */
  async snapshot(): Promise<Buffer> {
    const parts: Buffer[] = [];
    await this.stream("maintenance/snapshot", {}, ({ blob }) => {
      if (typeof blob === "string") parts.push(Buffer.from(blob, "base64"));
    });
    return Buffer.concat(parts);
  }

  /** Whether the member belongs to a majority that takes writes. */
  async isHealthy(): Promise<boolean> {
    return this.call("kv/range", { key: toBase64("health") }).then(
      () => true,
      () => false,
    );
  }
}

function toMembers(answer: JsonObject): Member[] {
  const urls = (member: JsonObject, name: string): string[] => (valueAt(member, name) ?? []) as string[];
  return objectsAt(answer, "members").map((member) => ({
    id: scalarAt(member, "ID") ?? "",
    name: textAt(member, "name") ?? "",
    peerUrls: urls(member, "peerURLs"),
    clientUrls: urls(member, "clientURLs"),
    isLearner: member.isLearner === true,
  }));
}

export function toBase64(text: string): string {
  return Buffer.from(text).toString("base64");
}
