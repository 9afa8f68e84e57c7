import { setImmediate } from "node:timers/promises";
import { newUser } from "@pi-controller/trust";
import { type FixturePeer, TEST_PASSWORD, TrustFixture } from "@pi-controller/trust/testing";
import { stepAt, totpCode } from "@pi-controller/trust/totp";
import { onTestFinished, vi } from "vitest";
import type { BegunSession } from "../sessions/sessions.ts";
import { acting, origin, type TestLogins, testLogins } from "../testing/logins.ts";
import { SecondFactors } from "./second-factors.ts";
import { CLAIM_METHOD } from "./state.ts";

export const password = TEST_PASSWORD;

export interface Member extends TestLogins {
  readonly peer: FixturePeer;
  readonly factors: SecondFactors;
  readonly stopAnswering: () => void;
}

/** Three members on a simulated network, with the admin ada and the operator bob. */
export class SecondFactorMesh {
  readonly fixture: TrustFixture;
  readonly events: string[] = [];
  readonly #members: Member[] = [];
  readonly #hashing: Promise<unknown>[] = [];

  private constructor(fixture: TrustFixture) {
    this.fixture = fixture;
  }

  static async start(): Promise<SecondFactorMesh> {
    const fixture = await TrustFixture.create(3);
    onTestFinished(() => fixture.dispose());
    const { authority, hasher, trust } = fixture.mesh;
    const bob = { name: "bob", roles: ["operator"], oidcSubject: null, password, createdMs: trust.now() };
    const mesh = new SecondFactorMesh(fixture);
    await mesh.run(trust.publish((await newUser({ signer: trust, hasher }, bob, authority)).envelopes));
    for (const peer of fixture.peers) mesh.#members.push(await mesh.#startMember(peer));
    await fixture.connectAll();
    await mesh.settle();
    return mesh;
  }

  at(index: number): Member {
    const member = this.#members[index];
    if (member === undefined) throw new RangeError(`There is no member ${index}`);
    return member;
  }

  /** Replaces everything that a member holds in memory about logins. */
  async restart(index: number): Promise<void> {
    this.at(index).stopAnswering();
    this.#members[index] = await this.#startMember(this.at(index).peer);
  }

  /** Cuts a member off. @returns a function that connects it again */
  isolate(index: number): () => Promise<void> {
    const ids = this.fixture.peers.map(({ node }) => node.node);
    const heal = this.fixture.network.partition([ids.splice(index, 1), ids]);
    return async () => {
      heal();
      await this.fixture.connectAll();
      await this.fixture.until(() => this.#isInSync());
    };
  }

  /** Waits until all members have the same statements, and the next code is due. */
  async settle(): Promise<void> {
    await this.fixture.until(() => this.#isInSync());
    await this.fixture.mesh.clock.advance(30_000);
  }

  /** Runs virtual time until `work` settles. It stands still while a password is hashed, or codes would expire meanwhile. */
  async run<Result>(work: Promise<Result>): Promise<Result> {
    const outcome = { isSettled: false };
    void Promise.allSettled([work]).then(() => (outcome.isSettled = true));
    while (!outcome.isSettled) {
      await setImmediate();
      if (this.#hashing.length > 0) await Promise.allSettled(this.#hashing.splice(0));
      else await this.fixture.mesh.clock.advance(10);
    }
    return work;
  }

  logIn(index: number, code?: string, userName = "ada", address?: string): Promise<BegunSession> {
    const request = { userName, password, ...(code !== undefined && { code }) };
    return this.run(this.at(index).sessions.login(request, origin(address)));
  }

  /** Sets up a user's second factor on the first member. */
  async enrol(userName = "ada") {
    const session = await this.logIn(0, undefined, userName);
    const by = acting(session.principal);
    const { factors } = this.at(0);
    const { secret } = await this.run(factors.begin(by));
    const code = (offsetMs = 0) => totpCode(secret, stepAt(this.fixture.mesh.clock.now() + offsetMs));
    const firstCode = code();
    const { recoveryCodes } = await this.run(factors.confirm({ secret, code: firstCode, password }, by));
    await this.settle();
    const recovery = (index: number) => recoveryCodes[index] ?? "";
    return { by, code, firstCode, recovery, secret, session, wrongCode: () => code(-1e9) };
  }

  #isInSync(): boolean {
    return new Set(this.fixture.peers.map(({ trust }) => trust.hash)).size === 1;
  }

  async #startMember(peer: FixturePeer): Promise<Member> {
    const { network, node, trust } = peer;
    const { clock } = this.fixture.mesh;
    const logins = await testLogins(trust, clock, node.key, (...args) => factors.useCode(...args));
    onTestFinished(() => logins.dispose());
    const derive = logins.hasher.derive.bind(logins.hasher);
    vi.spyOn(logins.hasher, "derive").mockImplementation((...args) => {
      const keys = derive(...args);
      this.#hashing.push(keys);
      return keys;
    });
    const factors: SecondFactors = new SecondFactors({
      ...logins,
      clock,
      network,
      isDown: () => false,
      onCodesLocked: ({ userName }) => void this.events.push(`${userName}: locked`),
      onUserChanged: ({ change, userName }) => void this.events.push(`${userName}: ${change}`),
      onRequirementChanged: ({ requiredOf }) => void this.events.push(`required of ${requiredOf}`),
    });
    const stopAnswering = network.handle(CLAIM_METHOD, (request) => factors.answerClaim(request));
    return { ...logins, peer, factors, stopAnswering };
  }
}
