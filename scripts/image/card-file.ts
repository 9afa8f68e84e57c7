import { withCardSetting } from "../../packages/core/hosts/src/card-file.ts";
import { newSetupCode } from "../../packages/core/trust/src/index.ts";
import { readCardSettings } from "../../peer/src/card/card-settings.ts";

/** Raspberry Pi OS's default host name. */
const DEFAULT_NAME = "raspberrypi";

export interface CardFile {
  /** Contents of `pi-controller.yaml`. */
  readonly text: string;
  /** Undefined when the Pi joins by a token. */
  readonly setupCode: string | undefined;
  readonly hostName: string;
}

/** A file to fill in, with a set-up code of its own. */
export function newCardFile(): CardFile {
  const setupCode = newSetupCode();
  return { text: template(`setup-code: ${setupCode}`), setupCode, hostName: DEFAULT_NAME };
}

/** A file to fill in, for a public image. It has no example of a set-up code, since everybody would know that one. */
export function publicCardFile(): string {
  return template(`# Only needed if you gave Raspberry Pi Imager no user and password.
# Use 20 letters and digits from a password generator, without the letter U.
#setup-code: ...`);
}

function template(setupCodeLines: string): string {
  const text = `# Settings for this Raspberry Pi, read at each boot. Remove the # in front of those that you want.
# Lines with errors are listed in pi-controller-errors.txt next to this file.

#name: pi-kitchen
${setupCodeLines}
#join-token: picjoin_...
#labels: room=lab, row=2
#wifi:
#  name: My network
#  password: 'my password'
#  country: DE
#time-server: 192.168.1.1
#ssh-key: ssh-ed25519 AAAA... me@laptop
#i2c: yes
#spi: yes
#pwm: yes
#1-wire: yes
#uart: yes
#allow-apps: yes
#read-only-root: yes
#second-system: yes
`;
  return text.replaceAll("\n", "\r\n");
}

/**
 * Adds a set-up code to a user's file that has neither a code nor a join token, since without a display nobody would see
 * the one that the Pi generates.
 *
 * @param name of the file, for errors
 * @throws Error that lists all invalid lines
 */
export function withSetupCode(bytes: Uint8Array, name: string): CardFile {
  const { settings, problems, text } = readCardSettings(bytes);
  if (problems.length > 0) {
    throw new Error(problems.map(({ line, message }) => `${name}, line ${line}: ${message}`).join("\n"));
  }
  const hostName = settings.name?.value ?? DEFAULT_NAME;
  const lines = text.replace(/^\s*\n/, "").trimEnd();
  const isComplete = settings.setupCode !== undefined || settings.joinToken !== undefined;
  const added = isComplete ? undefined : newSetupCode();
  const all = added === undefined ? lines : withCardSetting(lines, "setup-code", added);
  const setupCode = settings.setupCode?.value ?? added;
  return { text: `${all.trimEnd()}\n`.replaceAll(/\r?\n/g, "\r\n"), setupCode, hostName };
}
