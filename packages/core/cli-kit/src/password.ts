import type { Environment } from "./terminal.ts";
import { UsageError } from "./usage-error.ts";

/** Holds the user's own password for scripts, which cannot be prompted. */
export const PASSWORD_VARIABLE = "PICTL_PASSWORD";

/** The user's own password, from the environment or a prompt. @throws UsageError without either */
export async function askPassword({ env, terminal }: Environment): Promise<string> {
  const known = env[PASSWORD_VARIABLE];
  if (known === undefined && !terminal.isInteractive) {
    throw new UsageError(
      `There is no terminal to ask for the password: put it in the environment variable ${PASSWORD_VARIABLE}`,
    );
  }
  return known ?? terminal.askSecret("Your password: ");
}
