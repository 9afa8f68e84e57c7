import { randomBytes } from "node:crypto";
import { silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import type { MeshError } from "@pi-controller/schema";
import { beforeEach, describe, expect, it } from "vitest";
import { newSetupCode } from "../../crypto/index.ts";
import { TEST_START_MS } from "../../testing/mesh.ts";
import { testNode } from "../../testing/nodes.ts";
import { IMAGER_HASH, IMAGER_YESCRYPT_HASH, PI_LOGIN, RASPBERRY_HASH } from "../../testing/pi-login.ts";
import { saltAnswerSchema } from "./fetch-code.ts";
import { requestCode, sealCode } from "./login-exchange.ts";
import { type HashedLogin, LoginGate } from "./login-gate.ts";
import { MAX_LOGIN_GUESSES } from "./login-rules.ts";

const PHONE = "192.0.2.1";
const WRONG = { ...PI_LOGIN, piPassword: "another password" };
const ANN = { userName: "ann", hash: IMAGER_HASH };

let clock: VirtualClock;
let owner: HashedLogin | null;
let binding: { meshId: string | undefined };
let gate: LoginGate;

beforeEach(() => {
  clock = new VirtualClock(TEST_START_MS);
  owner = ANN;
  binding = { meshId: undefined };
  gate = new LoginGate({ clock, logger: silentLogger, binding, readOwnerLogin: async () => owner });
});

const outcome = (attempt: Promise<unknown>) =>
  attempt.then(
    () => "accepted",
    (error: MeshError) => error.code,
  );

// Only Linux's crypt(3) has these methods.
describe.runIf(process.platform === "linux")("the login of an unclaimed Pi", () => {
  it.each([
    ["Imager's yescrypt", IMAGER_YESCRYPT_HASH],
    ["Imager's sha256crypt", IMAGER_HASH],
    ["passwd's yescrypt", "$y$j9T$Z7aPW3LNm3aRn7LMi/5Qk.$ziCrm4KVdoWc189vw3t/SWkwS7g59mgPyrCCudPawb8"],
    [
      "userconf.txt's sha512crypt",
      "$6$Xk2.9aQz/L$RkihSeslk4wsaDdTd/Fq2qXOSryrb052rMLRp.AcW/zxqvn3iIW/FIpOvle4sqwk8Cjvxyn83qf1WqyZWCyDo/",
    ],
  ])("accepts only the password of a hash in %s", async (_method, hash) => {
    owner = { ...ANN, hash };
    expect(await outcome(gate.check(WRONG, PHONE))).toBe("INVALID_ARGUMENT");
    expect(await outcome(gate.check(PI_LOGIN, PHONE))).toBe("accepted");
  });

  it("gives the same error for a wrong user as for a wrong password", async () => {
    const error = await gate.check(WRONG, PHONE).catch((caught: unknown) => caught);
    await expect(gate.check({ ...PI_LOGIN, piUser: "bob" }, PHONE)).rejects.toEqual(error);
  });

  it("ignores the capital letter and the space that a phone adds to the user name", async () => {
    expect(await outcome(gate.check({ ...PI_LOGIN, piUser: "Ann " }, PHONE))).toBe("accepted");
  });

  it("does not accept the hash in place of the password", async () => {
    expect(await outcome(gate.check({ ...PI_LOGIN, piPassword: IMAGER_HASH }, PHONE))).toBe(
      "INVALID_ARGUMENT",
    );
  });

  it("accepts nothing until Imager's settings have been applied", async () => {
    owner = null;
    await expect(gate.check(PI_LOGIN, PHONE)).rejects.toThrow("no user with a password");
    expect(await gate.describe(PHONE)).toEqual({ refusal: "no-password" });
    owner = ANN;
    expect(await outcome(gate.check(PI_LOGIN, PHONE))).toBe("accepted");
  });

  it("accepts nothing once the node is a member", async () => {
    binding.meshId = "0".repeat(32);
    for (const attempt of [
      () => gate.check(PI_LOGIN, PHONE),
      () => gate.lend(PHONE),
      () => gate.describe(PHONE),
    ]) {
      expect(await outcome(attempt())).toBe("FAILED_PRECONDITION");
    }
  });

  it.each(["raspberry", "ann"])(
    "refuses the password %s, whether or not it is the Pi's",
    async (piPassword) => {
      for (const hash of [RASPBERRY_HASH, IMAGER_HASH]) {
        owner = { ...ANN, hash };
        await expect(gate.check({ piUser: "ann", piPassword }, PHONE)).rejects.toThrow("anybody could guess");
      }
    },
  );

  it("keeps the hash of a well-known password out of a key exchange", async () => {
    expect(await gate.lend(PHONE)).toEqual(ANN);
    owner = { ...ANN, hash: RASPBERRY_HASH };
    expect((await gate.lend(PHONE)).hash).not.toBe(RASPBERRY_HASH);
  });

  it("locks an address out after five wrong passwords, even if they arrive together", async () => {
    const outcomes = await Promise.all(Array.from({ length: 7 }, () => outcome(gate.check(WRONG, PHONE))));
    expect(outcomes.filter((code) => code === "INVALID_ARGUMENT")).toHaveLength(5);
    expect(await outcome(gate.check(PI_LOGIN, PHONE))).toBe("RESOURCE_EXHAUSTED");
    expect(await outcome(gate.check(PI_LOGIN, "192.0.2.2"))).toBe("accepted");
    await clock.advance(60_000);
    expect(await outcome(gate.check(PI_LOGIN, PHONE))).toBe("accepted");
  });

  it("takes a fixed number of guesses from all addresses and both ways in together", async () => {
    for (let count = 1; count < MAX_LOGIN_GUESSES; count++) await gate.lend(`198.51.100.${count}`);
    expect(await outcome(gate.check(PI_LOGIN, PHONE))).toBe("accepted");
    await outcome(gate.check(WRONG, PHONE));
    await clock.advance(7 * 24 * 3_600_000);
    await expect(gate.check(PI_LOGIN, PHONE)).rejects.toThrow("Switch it off and on again");
    expect(await outcome(gate.lend(PHONE))).toBe("FAILED_PRECONDITION");
  });
});

describe("the exchange of a login for the set-up code", () => {
  const code = newSetupCode();
  const parties = { member: testNode("member").node, pending: testNode("pending").node };

  it("gives the code to a member with the same login, and sends neither in clear", () => {
    const { message, open } = requestCode(ANN, parties, randomBytes(32));
    const answer = sealCode(code, ANN, parties, message);
    expect(open(answer)).toBe(code);
    const sent = JSON.stringify([message, answer]);
    for (const secret of [code, ANN.hash.slice(-20)]) expect(sent).not.toContain(secret);
  });

  it.each([
    ["the neutral element", "00".repeat(32)],
    ["the specification's invalid point", "2b3c6b8c4f3800e7aef6864025b4ed79bd599117e427c41bd47d93d654b4a51c"],
  ])("is aborted by either side if the other sends %s", (_what, point) => {
    const share = Buffer.from(point, "hex").toString("base64url");
    const { message, open } = requestCode(ANN, parties, randomBytes(32));
    expect(() => sealCode(code, ANN, parties, { ...message, share })).toThrow("not a valid element");
    expect(open({ ...sealCode(code, ANN, parties, message), share })).toBeUndefined();
  });

  it("fails if a third node passes the messages on", () => {
    const between = testNode("between").node;
    const { message, open } = requestCode(ANN, { ...parties, pending: between }, randomBytes(32));
    expect(open(sealCode(code, ANN, { ...parties, member: between }, message))).toBeUndefined();
  });

  it.each(["ab", "$1$salt", "$y$jFT$salt", "$6$rounds=999999999$salt", "$5$salt\0other"])(
    "does not let a node choose the weak or costly hash %j",
    (setting) => {
      expect(saltAnswerSchema.safeParse({ setting }).success).toBe(false);
    },
  );
});
