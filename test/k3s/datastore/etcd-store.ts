import { objectsAt, textAt, valueAt } from "../client/object.ts";
import { type EtcdClient, toBase64 } from "./etcd-client.ts";
import type { Entry, Store } from "./store.ts";

/** The keys of a real etcd. */
export class EtcdStore implements Store {
  readonly #client: EtcdClient;

  constructor(client: EtcdClient) {
    this.#client = client;
  }

  async list(prefix: string): Promise<readonly Entry[]> {
    const range = { key: toBase64(prefix), range_end: toBase64(`${prefix}\u{10ffff}`) };
    return objectsAt(await this.#client.call("kv/range", range), "kvs").map((entry) => ({
      key: Buffer.from(textAt(entry, "key") ?? "", "base64").toString(),
      value: Buffer.from(textAt(entry, "value") ?? "", "base64"),
      revision: Number(entry.mod_revision),
    }));
  }

  async write(key: string, value: Buffer | undefined, expected: number): Promise<number | undefined> {
    const encoded = toBase64(key);
    const change =
      value === undefined
        ? { request_delete_range: { key: encoded } }
        : { request_put: { key: encoded, value: value.toString("base64") } };
    const answer = await this.#client.call("kv/txn", {
      compare: [{ key: encoded, target: "MOD", result: "EQUAL", mod_revision: expected }],
      success: [change],
    });
    return answer.succeeded === true ? Number(valueAt(answer, "header", "revision")) : undefined;
  }
}
