import type { RootAccess } from "@pi-controller/hosts";
import { SshConnection, type SshLogin, type SshTarget, sshAccess } from "@pi-controller/hosts/ssh";
import type { Clock, Timer } from "@pi-controller/runtime";
import type { MeshCallContext } from "./ports.ts";

/** What one operation needs to become root on a machine. All of it is secret, and in no log, error or document. */
export interface Login {
  readonly target: SshTarget;
  readonly hostKey: string;
  readonly login: SshLogin;
  readonly sudoPassword: string;
  /** For an installation. */
  readonly joinToken?: string;
  /** For a removal: the user's own in the mesh. */
  readonly revoker?: MeshCallContext & { readonly password: string };
  /** Whether this operation has put a peer there. */
  hasInstalled?: boolean;
}

/** Longer than any operation with one machine takes. */
const KEPT_FOR_MS = 2 * 3_600_000;

/** Keeps logins in memory, each for one operation, and none for longer than that can take. */
export class Logins {
  readonly #clock: Pick<Clock, "setTimer">;
  readonly #logins = new Map<string, { readonly login: Login; readonly end: Timer }>();

  constructor({ clock }: { readonly clock: Pick<Clock, "setTimer"> }) {
    this.#clock = clock;
  }

  keep(id: string, login: Login): void {
    this.forget(id);
    const end = this.#clock.setTimer(() => this.forget(id), KEPT_FOR_MS);
    this.#logins.set(id, { login, end });
  }

  get(id: string): Login | undefined {
    return this.#logins.get(id)?.login;
  }

  forget(id: string): void {
    this.#logins.get(id)?.end.cancel();
    this.#logins.delete(id);
  }
}

/** Port: becomes root on a machine for as long as `act` takes. */
export type WithRoot = <Result>(
  login: Login,
  act: (access: RootAccess) => Promise<Result>,
) => Promise<Result>;

export const withRootBySsh: WithRoot = async ({ target, hostKey, login, sudoPassword }, act) => {
  const connection = await SshConnection.open(target, login, hostKey);
  try {
    return await act(await sshAccess(connection, sudoPassword));
  } finally {
    connection.close();
  }
};
