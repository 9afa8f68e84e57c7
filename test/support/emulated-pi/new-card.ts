import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createJoinToken } from "../../../scripts/mesh-setup.ts";
import { run } from "../../../scripts/processes.ts";
import { askFrom } from "../from-host.ts";
import { startOn } from "../hosts.ts";
import { Ethernet } from "../namespaces.ts";
import { allSee, type Cleanup } from "../peer-process.ts";
import { waitFor } from "../wait.ts";
import { makeArm64Image } from "./arm64-system.ts";
import { startEmulatedPi } from "./emulated-pi.ts";

/** Emulation is slow, and several times slower on a busy machine. */
export const EMULATED_STAGE_MS = 900_000;
const NAME = "pi-kitchen";

/** A Pi that has just been switched on. Each wait fails with the end of its console's output. */
export interface FirstStart {
  /** Its console's output so far. */
  readonly shown: () => string;
  readonly servesPage: () => Promise<void>;
  readonly joinsMesh: () => Promise<void>;
  readonly finishesBoot: () => Promise<void>;
}

/** Starts a mesh of one, makes a card with its join token by `npm run image`, and switches an emulated Pi on with that card. */
export async function startFromNewCard(cleanup: Cleanup): Promise<FirstStart> {
  const ethernet = new Ethernet();
  cleanup.add(() => ethernet.remove());
  const [desk, pi] = [ethernet.addHost("desk"), ethernet.addHost("pi")];
  const directory = cleanup.temporaryDirectory("pi-controller-card-");
  const downloaded = join(directory, "raspios.img");
  const card = join(directory, "card.img");
  const settings = join(directory, "pi-controller.yaml");
  await makeArm64Image(downloaded, pi.address);

  const member = await startOn(cleanup, desk, "desk");
  const access = await member.claim("garden");
  const token = await createJoinToken((path, init) => member.request(path, init), access);
  writeFileSync(settings, `name: ${NAME}\r\njoin-token: ${token}\r\n`);
  const options = ["--from", downloaded, "--to", card, "--settings", settings];
  const code = await run(["npm", "run", "--silent", "image", "--", ...options]);
  if (code !== 0) throw new Error(`npm run image exited with ${code}`);

  const shown = await startEmulatedPi(cleanup, card, pi);
  const explained = (wait: () => Promise<unknown>) => async () => {
    await wait().catch((error: unknown) => {
      throw new Error(`${String(error)}\nThe console shows:\n${shown().slice(-3_000)}`, { cause: error });
    });
  };
  const hasPage = async () => (await askFrom(desk, `https://${pi.address}:8080/`)).status === 200;
  const hasBooted = () => shown().includes("The boot has finished");
  const patiently = { withinMs: EMULATED_STAGE_MS, everyMs: 1_000 };
  return {
    shown,
    servesPage: explained(() => waitFor("its page", hasPage, patiently)),
    joinsMesh: explained(() => allSee([member], [NAME], "alive", EMULATED_STAGE_MS)),
    finishesBoot: explained(() => waitFor("the end of its boot", hasBooted, patiently)),
  };
}
