import {
  type OpenedSecret,
  type Plaintext,
  Sealer,
  type SealerContext,
} from "@pi-controller/feature/secrets";
import { type StateFormat, type StateMap, stateMap } from "@pi-controller/feature/state";
import { type Service, Subscriptions } from "@pi-controller/runtime";
import { parseJson } from "@pi-controller/schema";
import type { AppsContext } from "../context.ts";
import { repositoriesCollection } from "../records.ts";
import { tokenSchema } from "../transfer/transfers.ts";
import { passwordDigestOf } from "./methods.ts";

type Context = SealerContext & Pick<AppsContext, "state">;

/** By the repository's id. The format must stay, because going back to an earlier release keeps this file. */
export const passwordsFormat: StateFormat<string, StateMap<string>> = stateMap(tokenSchema);

/** The genuine copy of a repository's password among the opened secrets. */
export function passwordAmong(
  secrets: readonly OpenedSecret[],
  repository: { readonly id: string; readonly target: string; readonly passwordDigest: string },
): string | undefined {
  return secrets
    .filter(({ digest }) => digest === repository.passwordDigest)
    .map(({ content }) => parseJson(Buffer.from(content ?? "", "base64").toString()))
    .filter((password) => typeof password === "string")
    .find((password) => passwordDigestOf(repository, password) === repository.passwordDigest);
}

/**
 * The passwords of the repositories that this node keeps. No other node gets them. Those of repositories in targets, which
 * outlast this node, are sealed for its replacement.
 */
export class RepositoryPasswords implements Service {
  readonly name = "passwords of apps' backups";
  readonly #context: Context;
  readonly #file: StateMap<string>;
  readonly #sealer: Sealer;
  readonly #subscriptions = new Subscriptions();

  constructor(context: Context) {
    this.#context = context;
    this.#file = context.state.open("passwords", passwordsFormat);
    this.#sealer = new Sealer(context, { part: "apps", plaintexts: () => this.#plaintexts() });
  }

  /** Apps run despite a read error, which the state store reports and retries. */
  async start(): Promise<void> {
    await Promise.allSettled([this.#file.load()]);
    const update = () => this.#sealer.update();
    this.#subscriptions.add(this.#reports().observe(update), this.#file.onReadable(update));
    await this.#sealer.start();
    update();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    await this.#sealer.stop();
  }

  get size(): number {
    return this.#file.all().length;
  }

  get(repository: string): string | undefined {
    return this.#file.get(repository);
  }

  async set(repository: string, password: string): Promise<void> {
    await this.#file.set(repository, password);
    this.#sealer.update();
  }

  async delete(repository: string): Promise<void> {
    if (this.get(repository) === undefined) return;
    await this.#file.set(repository, undefined);
    this.#sealer.update();
  }

  /** Any member can write a report, so its digest could be that of another feature's secret, and is not used. */
  async #plaintexts(): Promise<Plaintext[]> {
    await this.#file.load();
    return this.#file.all().flatMap(([repository, password]) => {
      const report = this.#reports().get(repository);
      if (report?.passwordDigest === undefined || report.target === null) return [];
      const digest = passwordDigestOf({ id: repository, target: report.target }, password);
      return [{ digest, content: Buffer.from(JSON.stringify(password)) }];
    });
  }

  #reports() {
    return this.#context.documents.own.collection(repositoriesCollection);
  }
}
