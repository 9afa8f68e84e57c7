import {
  digestOfSecret,
  type KeptSecret,
  type OpenedSecret,
  type Plaintext,
  Secrets,
  type SecretsContext,
  type SecretsFile,
} from "@pi-controller/feature/secrets";
import { type StateFormat, type StateMap, stateMap } from "@pi-controller/feature/state";
import { type Service, Subscriptions } from "@pi-controller/runtime";
import { parseJson } from "@pi-controller/schema";
import type { AppsContext } from "../context.ts";
import { repositoriesCollection } from "../records.ts";
import { tokenSchema } from "../transfer/transfers.ts";
import { passwordDigestOf } from "./methods.ts";

type Context = SecretsContext & Pick<AppsContext, "state">;

/** By the repository's id. The format must stay, because going back to an earlier release keeps this file. */
export const passwordsFormat: StateFormat<string, StateMap<string>> = stateMap(tokenSchema);

/** The secret that a keeper holds. A password is 32 random bytes, so it needs no salt. */
function passwordSecret(repository: string, password: string): KeptSecret {
  return { text: `${repository} ${password}` };
}

function partsOf({ text }: KeptSecret): { readonly repository: string; readonly password: string } {
  const [repository = "", password = ""] = text.split(" ");
  return { repository, password };
}

/** Presents the passwords by digest, as `Secrets` expects them. */
function byDigest(file: StateMap<string>): SecretsFile {
  let cached: { readonly entries: unknown; readonly secrets: ReturnType<SecretsFile["all"]> } | undefined;
  function all(): ReturnType<SecretsFile["all"]> {
    const entries = file.all();
    if (cached?.entries === entries) return cached.secrets;
    const secrets = entries.map(([repository, password]) => passwordSecret(repository, password));
    cached = { entries, secrets: secrets.map((secret) => [digestOfSecret(secret.text), secret]) };
    return cached.secrets;
  }
  return {
    all,
    get isUnreadable() {
      return file.isUnreadable;
    },
    load: () => file.load(),
    onReadable: (listener) => file.onReadable(listener),
    async set(digest, secret) {
      const changed = secret ?? all().find(([each]) => each === digest)?.[1];
      if (changed === undefined) return;
      const { password, repository } = partsOf(changed);
      await file.set(repository, secret && password);
    },
  };
}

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
  readonly #secrets: Secrets;
  readonly #subscriptions = new Subscriptions();

  constructor(context: Context) {
    this.#context = context;
    this.#file = context.state.open("passwords", passwordsFormat);
    this.#secrets = new Secrets(context, {
      name: "apps",
      file: byDigest(this.#file),
      placementOf: ({ isHeld, text = "" }) => {
        if (!isHeld) return undefined;
        return this.#sealedAs({ text }).length > 0 ? { copies: 0, isUsedHere: true } : "kept";
      },
      sealedAs: (secret) => this.#sealedAs(secret),
    });
  }

  /** Apps run despite a read error, which the state store reports and retries. */
  async start(): Promise<void> {
    this.#subscriptions.add(this.#reports().observe(() => this.#secrets.update()));
    await this.#secrets.start();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    await this.#secrets.stop();
  }

  get size(): number {
    return this.#file.all().length;
  }

  get(repository: string): string | undefined {
    return this.#file.get(repository);
  }

  set(repository: string, password: string): Promise<void> {
    return this.#secrets.keep(passwordSecret(repository, password));
  }

  async delete(repository: string): Promise<void> {
    const password = this.get(repository);
    if (password !== undefined)
      await this.#secrets.erase(digestOfSecret(passwordSecret(repository, password).text));
  }

  /** Under the report's digest, which also covers the repository's target. */
  #sealedAs(secret: KeptSecret): Plaintext[] {
    const { password, repository } = partsOf(secret);
    const digest = this.#reports().get(repository)?.passwordDigest;
    return digest === undefined ? [] : [{ digest, content: Buffer.from(JSON.stringify(password)) }];
  }

  #reports() {
    return this.#context.documents.own.collection(repositoriesCollection);
  }
}
