import { MeshError } from "@pi-controller/schema";
import type { AnyAuthMethod, Prompt } from "ssh2";
import { accountProblem, quoteRemote } from "./remote-text.ts";

export interface Credentials {
  readonly address: string;
  readonly userName: string;
  readonly password: string | undefined;
  /** Not encrypted. */
  readonly privateKey: string | undefined;
}

const ONE_TIME_CODE = /code\b|token|\botp\b|one-time|yubikey/i;

/** One login attempt: picks among the methods that the server offers, and explains a refusal. */
export class Authentication {
  readonly #credentials: Credentials;
  readonly #abort: (error: MeshError) => void;
  readonly #tried = new Set<string>();
  /**
   * The methods that the server offered first, and those that it still asks for. They differ once it has accepted one of
   * several factors.
   */
  #offered: readonly string[] = [];
  #remaining: readonly string[] = [];
  #answeredPrompt: string | undefined;
  #messages = "";

  /** @param abort ends the attempt when the server asks something that cannot be answered */
  constructor(credentials: Credentials, abort: (error: MeshError) => void) {
    this.#credentials = credentials;
    this.#abort = abort;
  }

  /**
   * @param remaining the methods that can continue; null before the first request
   * @returns false when nothing is left to try
   */
  next(remaining: readonly string[] | null): AnyAuthMethod | false {
    if (remaining === null) return { type: "none", username: this.#credentials.userName };
    if (this.#tried.size === 0) this.#offered = remaining;
    this.#remaining = remaining;
    const method = this.#methods().find(({ type }) => remaining.includes(type) && !this.#tried.has(type));
    if (method !== undefined) this.#tried.add(method.type);
    return method ?? false;
  }

  /** Keeps a message from the server. The banner that everyone gets before logging in explains nothing, and is dropped. */
  note(message: string): void {
    if (this.#tried.size > 0) this.#messages += `${message}\n`;
  }

  /** The refusal that the server has explained in its own words, if it has. */
  explainedRefusal(): MeshError | undefined {
    const { address, userName } = this.#credentials;
    const said = this.#quote(this.#messages);
    if (said === "") return undefined;
    const problem = accountProblem(this.#messages, `${userName}@${address}`);
    return denied(problem ?? `${address} refused the login of ${userName} and said: ${said}`);
  }

  /** Why the login failed, once no method is left. */
  refusal(): MeshError {
    return this.explainedRefusal() ?? denied(`${this.#credentials.address} ${this.#reason()}`);
  }

  #reason(): string {
    const { userName } = this.#credentials;
    const rejected = namesOf(this.#remaining.filter((method) => this.#tried.has(method)));
    const wanted = namesOf(this.#remaining).join(" or a ");
    if (this.#tried.size === 0) return `accepts only a ${wanted} for ${userName}`;
    if (rejected.length === 0) {
      const accepted = namesOf(this.#offered.filter((method) => this.#tried.has(method))).join(" and ");
      return `accepted the ${accepted} of ${userName}, but also requires a ${wanted}`;
    }
    const summary = `rejected the ${rejected.join(" and the ")} for ${userName}`;
    if (!rejected.includes("password"))
      return `${summary}: check the user name and that user's authorized_keys`;
    // Servers deliberately answer all of these alike.
    return userName === "root"
      ? `${summary}: it is wrong, or root may not log in with a password (PermitRootLogin)`
      : `${summary}: the user name or password is wrong, or the account may not log in`;
  }

  #methods(): AnyAuthMethod[] {
    const { password, privateKey: key, userName: username } = this.#credentials;
    const byKey: AnyAuthMethod[] = key === undefined ? [] : [{ type: "publickey", username, key }];
    if (password === undefined) return byKey;
    return [
      ...byKey,
      { type: "password", username, password },
      {
        type: "keyboard-interactive",
        username,
        prompt: (_title, instructions, _language, prompts, finish) => {
          const unanswered = prompts.find((prompt) => !this.#claimPasswordPrompt(prompt));
          if (unanswered === undefined) finish([password]);
          else this.#abort(this.#unanswerable(instructions, unanswered.prompt));
        },
      },
    ];
  }

  /** Only one prompt gets the password. Its wording depends on the server's language, so it is the first hidden one. */
  #claimPasswordPrompt({ echo, prompt }: Prompt): boolean {
    if (this.#answeredPrompt !== undefined || echo === true) return false;
    if (ONE_TIME_CODE.test(prompt.replace(/\S+@\S+/, ""))) return false;
    this.#answeredPrompt = prompt;
    return true;
  }

  #unanswerable(instructions: string, prompt: string): MeshError {
    if (prompt === this.#answeredPrompt) return this.refusal();
    const { address, userName } = this.#credentials;
    const question = `${instructions} ${prompt}`;
    return denied(
      accountProblem(this.#messages + question, `${userName}@${address}`) ??
        `${address} asks for more than a password, which cannot be entered here: ${this.#quote(question)}`,
    );
  }

  #quote(text: string): string {
    return quoteRemote(text, [this.#credentials.password ?? ""]);
  }
}

function namesOf(methods: readonly string[]): string[] {
  const nameOf = (method: string): string => {
    if (method === "publickey") return "private key";
    if (method === "password" || method === "keyboard-interactive") return "password";
    return `${quoteRemote(method)} login`;
  };
  return [...new Set(methods.map(nameOf))];
}

function denied(message: string): MeshError {
  return new MeshError("PERMISSION_DENIED", message);
}
