import type { HttpsClient } from "./https.ts";
import { type Json, type JsonObject, type KubeObject, objectsAt, textAt } from "./object.ts";
import { StatusError } from "./status-error.ts";

const PATCH_TYPES = {
  merge: "application/merge-patch+json",
  strategic: "application/strategic-merge-patch+json",
} as const;

/** A client of Kubernetes' API that addresses objects by path. Its methods throw `StatusError` if the server refuses. */
export class KubeClient {
  readonly #https: HttpsClient;
  readonly #server: string;

  /** @param server the API's URL */
  constructor(https: HttpsClient, server: string) {
    this.#https = https;
    this.#server = server;
  }

  get(path: string): Promise<KubeObject> {
    return this.#request("GET", path);
  }

  /** @returns undefined if the object does not exist */
  find(path: string): Promise<KubeObject | undefined> {
    return this.get(path).catch(ignoreNotFound);
  }

  async list(path: string): Promise<{ readonly items: readonly KubeObject[] }> {
    return { items: objectsAt(await this.get(path), "items") as KubeObject[] };
  }

  create(path: string, object: JsonObject): Promise<KubeObject> {
    return this.#request("POST", path, object);
  }

  /** Creates an object unless it exists. */
  async ensure(path: string, object: JsonObject): Promise<void> {
    await this.create(path, object).catch((error: unknown) => {
      if (!(error instanceof StatusError) || error.reason !== "AlreadyExists") throw error;
    });
  }

  update(path: string, object: JsonObject): Promise<KubeObject> {
    return this.#request("PUT", path, object);
  }

  patch(path: string, patch: JsonObject, type: keyof typeof PATCH_TYPES = "merge"): Promise<KubeObject> {
    return this.#request("PATCH", path, patch, PATCH_TYPES[type]);
  }

  /** Deletes an object, if it exists. */
  async delete(path: string, options: JsonObject = {}): Promise<void> {
    await this.#request("DELETE", path, options).catch(ignoreNotFound);
  }

  /** Whether the server and its datastore are ready. */
  isReady(): Promise<boolean> {
    return this.#https.ask(`${this.#server}/readyz`).then(
      ({ status }) => status === 200,
      () => false,
    );
  }

  async #request(method: string, path: string, body?: Json, type = "application/json"): Promise<KubeObject> {
    const answer = await this.#https.ask(new URL(path, this.#server).href, {
      method,
      headers: { "content-type": type },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });
    const object = (answer.body.startsWith("{") ? JSON.parse(answer.body) : {}) as KubeObject;
    if (answer.status < 300) return object;
    const message = textAt(object, "message") ?? answer.body;
    throw new StatusError(answer.status, textAt(object, "reason") ?? "Unknown", message);
  }
}

function ignoreNotFound(error: unknown): undefined {
  if (error instanceof StatusError && error.code === 404) return undefined;
  throw error;
}
