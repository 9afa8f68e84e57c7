import {
  askPassword,
  type Caller,
  type CommandEntry,
  type CustomCommand,
  command,
  contextFlag,
  type Environment,
  plainText,
  readArguments,
  UsageError,
} from "@pi-controller/cli-kit";
import { MeshError, type RecoveryCodes } from "@pi-controller/schema";
import {
  beginSecondFactor,
  confirmSecondFactor,
  disableSecondFactor,
  getSecondFactor,
  getSecondFactorPolicy,
  renewRecoveryCodes,
  requireSecondFactor,
  verifySecondFactor,
} from "../contract/index.ts";
import { qrCodeText } from "./qr-code.ts";

const MAX_TRIES = 3;

/**
 * Leads the user through setting up a second factor, and prints their recovery codes.
 *
 * @param password the user's own, if they have already entered it
 * @throws UsageError without a terminal; MeshError
 */
export async function setUpSecondFactor(
  client: Caller,
  environment: Environment,
  password?: string,
): Promise<void> {
  const { terminal } = environment;
  if (!terminal.isInteractive)
    throw new UsageError("You must set up a second factor in a terminal, or on a node's web page");
  const { secret, uri } = await client.call(beginSecondFactor, {});
  const picture = await qrCodeText(uri, terminal);
  terminal.note(
    `Scan this with an authenticator app, or enter the key ${plainText(secret)}\n\n${picture}\n\n`,
  );
  const request = { secret, password: password ?? (await askPassword(environment)) };
  const confirmed = await withCode(terminal, "Code from the app: ", (code) =>
    client.call(confirmSecondFactor, { ...request, code }),
  );
  terminal.note("The second factor is on, and your other sessions have ended.\n");
  terminal.keepOutputPrivate?.();
  terminal.print(recoveryCodesText(confirmed));
}

/**
 * Prompts for the code that a sensitive change needs.
 *
 * @param given the user's password, if they have already entered it
 */
export async function verifyCode(
  client: Caller,
  environment: Environment,
  given: string | undefined,
): Promise<void> {
  const password = given ?? (await askPassword(environment));
  await withCode(environment.terminal, "Code from your authenticator app, or a recovery code: ", (code) =>
    client.call(verifySecondFactor, { code, password }),
  );
}

/** Prompts for a code and uses it. After a typo it prompts again, so that the user need not start over. */
export async function withCode<Result>(
  terminal: Environment["terminal"],
  question: string,
  use: (code: string) => Promise<Result>,
): Promise<Result> {
  for (let tries = 1; ; tries++) {
    try {
      return await use(await terminal.ask(question));
    } catch (error) {
      if (tries === MAX_TRIES || !isAboutCode(error)) throw error;
      terminal.note(`${plainText(error.message)}\n`);
    }
  }
}

/** Whether a request failed because its code was missing or wrong. */
export function isAboutCode(error: unknown): error is MeshError {
  return error instanceof MeshError && error.details.fields?.[0]?.field === "code";
}

function recoveryCodesText({ recoveryCodes }: RecoveryCodes): string {
  const codes = recoveryCodes.map((code) => `  ${plainText(code)}\n`).join("");
  return `Keep these recovery codes apart from your phone. Each works once, and they are not shown again.\n\n${codes}`;
}

export const enableCommand: CustomCommand = {
  summary: "Set up a second factor with an authenticator app",
  description:
    "Shows a QR code, asks for your password and the app's first code, and prints your recovery codes.",
  flags: { context: contextFlag },
  example: "",
  run(args, environment) {
    const { values } = readArguments(args, { context: contextFlag }, 0);
    return environment.withMesh(values.context, (mesh) => setUpSecondFactor(mesh, environment));
  },
};

export const secondFactorCommands: readonly CommandEntry[] = [
  command(getSecondFactor, {
    async text({ enabledAt, isRequired, recoveryCodesLeft }) {
      const state = enabledAt === null ? "off" : `on\nRecovery codes left: ${recoveryCodesLeft}`;
      return `Second factor: ${state}\nRequired: ${isRequired ? "yes" : "no"}\n`;
    },
  }),
  command(confirmSecondFactor, { example: "JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP 123456" }),
  command([confirmSecondFactor, renewRecoveryCodes], { text: async (codes) => recoveryCodesText(codes) }),
  command(disableSecondFactor, { example: "123456", emptyText: "The second factor is off" }),
  command(verifySecondFactor, {
    example: "123456",
    emptyText: "You can make sensitive changes for ten minutes",
  }),
  command(renewRecoveryCodes, { example: "123456" }),
  command(getSecondFactorPolicy, { name: "security second-factor-policy get" }),
  command(requireSecondFactor, { name: "security second-factor-policy set", example: "admins" }),
  command([getSecondFactorPolicy, requireSecondFactor], {
    text: async ({ requiredOf }) => `A second factor is required of: ${requiredOf}\n`,
  }),
];
