import { chmod, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type Logger, type Service, type Unsubscribe } from "@pi-controller/runtime";

/** The peer's runtime directory, which systemd removes when the peer stops. */
export const RUNTIME_DIRECTORY = "/run/pi-controller";
/** For `pi-controller status`: root and members of the group may read it. */
export const SETUP_CODE_FILE = "setup-code";
/** While this file exists, the Debian package shows it on the console and in the login message. */
const NOTICE_FILE = "notice";

export interface SetupFilesComponents {
  readonly logger: Logger;
  /** Subscribes to changes of this machine's addresses. @returns a function that unsubscribes */
  readonly observeAddresses: (listener: () => void) => () => void;
}

export interface SetupFilesOptions {
  readonly directory: string;
  /** Formatted as `XXXXX-XXXXX-XXXXX-XXXXX`. */
  readonly setupCode: string;
  /** The set-up page's URLs for other machines, best first. */
  readonly urls: () => readonly string[];
}

/** Creates the service that shows set-up instructions to anyone at an unclaimed machine, logged in or not. */
export function setupFiles(
  { logger, observeAddresses }: SetupFilesComponents,
  { directory, setupCode, urls }: SetupFilesOptions,
): Service {
  let unsubscribe: Unsubscribe | undefined;
  const write = async (name: string, text: string) => {
    try {
      const path = join(directory, name);
      await writeFile(path, text, { mode: 0o600 });
      // Readable by the group, whatever the service's umask is.
      await chmod(path, 0o640);
    } catch (error) {
      logger.warn({ name, error }, "Cannot show the setup instructions on the console");
    }
  };
  const tell = () => write(NOTICE_FILE, noticeOf(setupCode, urls()));
  return {
    name: "setup-files",
    async start() {
      await write(SETUP_CODE_FILE, `${setupCode}\n`);
      await tell();
      unsubscribe = observeAddresses(() => void tell());
    },
    async stop() {
      unsubscribe?.();
      for (const name of [SETUP_CODE_FILE, NOTICE_FILE]) await rm(join(directory, name), { force: true });
    },
  };
}

/** The text for the console. It must contain no backslash, which agetty would interpret. */
function noticeOf(setupCode: string, urls: readonly string[]): string {
  const [first = "no network yet", ...others] = urls;
  const lines = [
    "Pi-Controller is ready to be set up.",
    `  Open         ${first}`,
    ...others.slice(0, 2).map((url) => `  or           ${url}`),
    `  Set-up code  ${setupCode}`,
  ];
  return `${lines.join("\n")}\n\n`;
}
