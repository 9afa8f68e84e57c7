import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createJoinToken } from "../../../scripts/mesh-setup.ts";
import { run } from "../../../scripts/processes.ts";
import { askFrom } from "../from-host.ts";
import { startOn } from "../hosts.ts";
import { Ethernet, type Host } from "../namespaces.ts";
import { allSee, type Cleanup } from "../peer-process.ts";
import { waitFor } from "../wait.ts";
import { makeArm64Image } from "./arm64-system.ts";
import { startEmulatedPi } from "./emulated-pi.ts";

/** Emulation is slow, and several times slower on a busy machine. */
export const EMULATED_STAGE_MS = 900_000;
export const PI_NAME = "pi-kitchen";

/** A network with a computer and a place for a Pi, and the image that was downloaded for that Pi. */
export interface Desk {
  readonly computer: Host;
  readonly pi: Host;
  readonly directory: string;
  readonly downloaded: string;
}

/** A Pi that has just been switched on. Each wait fails with the end of its console's output. */
export interface FirstStart {
  /** Its console's output so far. */
  readonly shown: () => string;
  readonly servesPage: () => Promise<void>;
  readonly finishesBoot: () => Promise<void>;
}

export async function prepareDesk(cleanup: Cleanup): Promise<Desk> {
  const ethernet = new Ethernet();
  cleanup.add(() => ethernet.remove());
  const [computer, pi] = [ethernet.addHost("desk"), ethernet.addHost("pi")];
  const directory = cleanup.temporaryDirectory("pi-controller-card-");
  const downloaded = join(directory, "raspios.img");
  await makeArm64Image(downloaded, pi.address);
  return { computer, pi, directory, downloaded };
}

/** Runs `npm run image` with a settings file of this text. @returns the new image */
export async function makePrivateCard({ directory, downloaded }: Desk, text: string): Promise<string> {
  const [card, settings] = [join(directory, "private.img"), join(directory, "pi-controller.yaml")];
  writeFileSync(settings, text);
  const options = ["--from", downloaded, "--to", card, "--settings", settings];
  const code = await run(["npm", "run", "--silent", "image", "--", ...options]);
  if (code !== 0) throw new Error(`npm run image exited with ${code}`);
  return card;
}

export async function switchOn(cleanup: Cleanup, { computer, pi }: Desk, card: string): Promise<FirstStart> {
  const shown = await startEmulatedPi(cleanup, card, pi);
  const explained = (what: string, condition: () => boolean | Promise<boolean>) => async () => {
    await waitFor(what, condition, { withinMs: EMULATED_STAGE_MS, everyMs: 1_000 }).catch(
      (error: unknown) => {
        throw new Error(`${String(error)}\nThe console shows:\n${shown().slice(-3_000)}`, { cause: error });
      },
    );
  };
  const hasPage = async () => (await askFrom(computer, `https://${pi.address}:8080/`)).status === 200;
  return {
    shown,
    servesPage: explained("its page", hasPage),
    finishesBoot: explained("the end of its boot", () => shown().includes("The boot has finished")),
  };
}

/** Starts a mesh of one, makes a card with its join token, and switches an emulated Pi on with that card. */
export async function startFromNewCard(
  cleanup: Cleanup,
): Promise<FirstStart & { readonly joinsMesh: () => Promise<unknown> }> {
  const desk = await prepareDesk(cleanup);
  const member = await startOn(cleanup, desk.computer, "desk");
  const access = await member.claim("garden");
  const token = await createJoinToken((path, init) => member.request(path, init), access);
  const card = await makePrivateCard(desk, `name: ${PI_NAME}\r\njoin-token: ${token}\r\n`);
  const joinsMesh = () => allSee([member], [PI_NAME], "alive", EMULATED_STAGE_MS);
  return { ...(await switchOn(cleanup, desk, card)), joinsMesh };
}
