// A program written for the released client. It calls each of its functions, and names only types that were exported then.
// Do not change what it uses: every such program would have to make the same change.
import {
  type AuditListQuery,
  type CallOptions,
  type ChangeOptions,
  type Client,
  type ClientClock,
  type ClientCredentials,
  type ClientOptions,
  type ClientRandom,
  createClient,
  type EnrolmentClient,
  type EventFilter,
  type EventListQuery,
  type EventStream,
  type EventStreamOptions,
  type GpioClient,
  type GpioListQuery,
  type GpioStream,
  type GpioStreamHandlers,
  type GpioStreamStatus,
  type HeldReservation,
  type HoldOptions,
  holdReservation,
  keepReservation,
  type NodeListQuery,
  type OwnOrAll,
  type PeopleClient,
  type ReservationTerms,
  type Revised,
  type SessionClient,
  type StreamGap,
  type StreamPosition,
  type StreamStatus,
  type WriteOptions,
} from "@pi-controller/client";
import type { GpioChange } from "@pi-controller/pins/contract";
import { MeshError, type MeshEvent, type NodeView } from "@pi-controller/schema";

/** A peer that belongs to no mesh. */
export interface Pi {
  readonly url: string;
  readonly code: string;
  /** Where other peers reach it. */
  readonly address: string;
}

const password = "correct-horse-battery";
const clock: ClientClock = {
  monotonic: () => performance.now(),
  setTimer(callback, delayMs) {
    const timer = setTimeout(callback, delayMs);
    return { cancel: () => clearTimeout(timer) };
  },
};
const random: ClientRandom = { next: () => Math.random() };

/** Keeps the session as a browser does. */
function browserFetch(): typeof fetch {
  let cookie = "";
  return async (input, init) => {
    const headers = new Headers(init?.headers);
    if (cookie !== "") headers.set("cookie", cookie);
    const answer = await fetch(input, { ...init, headers });
    cookie = answer.headers.get("set-cookie")?.split(";")[0] ?? cookie;
    return answer;
  };
}

async function until<Found>(find: () => Promise<Found | undefined>): Promise<Found> {
  const endMs = performance.now() + 20_000;
  let last: unknown;
  while (performance.now() < endMs) {
    const found = await find().catch((error: unknown) => void (last = error));
    if (found !== undefined) return found;
    await new Promise((wake) => setTimeout(wake, 50));
  }
  throw new Error("It did not come to that", { cause: last });
}

async function codeOf(refused: Promise<unknown>): Promise<string> {
  const error = await refused.then(
    () => undefined,
    (reason: unknown) => reason,
  );
  if (!(error instanceof MeshError)) throw new Error(`Expected a MeshError, not ${String(error)}`);
  return `${error.code} ${(error.details.fields ?? []).map(({ field }) => field).join()}`.trim();
}

/**
 * Creates a mesh of two peers, works in it, and leaves it.
 *
 * @param request a certificate request, PEM
 * @returns the responses, part by part
 */
export async function work(
  first: Pi,
  second: Pi,
  request: string,
): Promise<Readonly<Record<string, unknown>>> {
  const options: ClientOptions = {
    baseUrl: first.url,
    fetch: browserFetch(),
    timeoutMs: 20_000,
    clock,
    random,
  };
  const page: Client = createClient(options);
  const { node } = await page.setup({ code: first.code, meshName: "garden", userName: "ada", password });
  await until(
    async () =>
      ((await page.health()).ready && (await page.session.status()).state === "member") || undefined,
  );
  const login = await page.session.login({ userName: "ada", password });
  const { token } = await page.apiTokens.create({ name: "program", expiresInDays: 1, password });
  const credentials: ClientCredentials = { bearer: () => Promise.resolve(token) };
  const client = createClient({ baseUrl: new URL(first.url), credentials, retryMaximumMs: 1_000 });
  return {
    login: [login.principal?.userName, login.principal?.via, (await page.session.jwt()).token.length > 100],
    nodes: await nodes(client, node),
    people: await people(client, page),
    pins: await pins(client, node),
    limits: await limits(client, node),
    enrolment: await enrolment(client, second, { request, userId: login.principal?.userId ?? "" }),
    end: await end(client, page, createClient({ ...options, fetch: browserFetch() })),
  };
}

async function nodes(client: Client, self: string) {
  const query: NodeListQuery = { state: "alive", sort: "-name", limit: 10 };
  const call: CallOptions = { timeoutMs: 5_000, signal: new AbortController().signal };
  const { items, total } = await client.nodes.list(query, call);
  const made = await client.nodes.create({ address: "127.7.0.1", name: "printer" });
  const again = await client.nodes.create({ address: "127.7.0.1" });
  const read: Revised<NodeView> = await client.nodes.get(made.value.id);
  const writing: WriteOptions = { ifMatch: read.revision };
  const changed = await client.nodes.update(made.value.id, { labels: { shelf: "1" } }, writing);
  const late = await codeOf(client.nodes.update(made.value.id, { labels: {} }, writing));
  await client.nodes.remove(made.value.id, { ifMatch: changed.revision });
  const metrics = await client.nodes.metrics(self, { limit: 1 });
  const mesh = await client.mesh.get();
  return [
    [items.map((item) => item.self), total, made.created, again.created, changed.value.labels, late],
    [metrics.last.status, mesh.node === self, await codeOf(client.nodes.get("nobody-at-all"))],
  ];
}

async function people(client: PeopleClient & SessionClient, page: SessionClient) {
  const rules = [{ verbs: ["get" as const], resources: ["nodes" as const] }];
  const role = await client.roles.put("guest", { rules, password });
  const user = await client.users.create({ name: "bob", roles: ["guest"], newPassword: password, password });
  const changed = await client.users.update(user.id, { disabled: true, password });
  const found = await client.users.get(user.id);
  await client.users.remove(user.id, { password });
  await client.roles.remove("guest", { password });
  const query: AuditListQuery = { limit: 1 };
  const audit = await client.audit.list(query);
  const all: OwnOrAll = { all: true };
  const tokens = await client.apiTokens.create({ name: "short", expiresInDays: 1, password });
  await client.apiTokens.revoke(tokens.id, { password });
  await page.session.changePassword({ password, newPassword: `${password}-2` });
  await page.session.changePassword({ password: `${password}-2`, newPassword: password });
  return [
    [role.rules, role.builtIn, changed.disabled, found.name, audit.chain.intact, audit.items.length],
    [(await client.users.list()).length, (await client.roles.list()).map(({ name }) => name)],
    [(await client.apiTokens.list(all)).map(({ state }) => state), (await page.sessions.list()).length],
    (await client.inventory.get()).items.some(({ name }) => name === "GET /api/v1/nodes"),
    await codeOf(client.users.create({ name: "eve", roles: [], newPassword: "short", password })),
  ];
}

async function pins(client: Client, node: string) {
  const changes: GpioChange[] = [];
  const states: GpioStreamStatus["state"][] = [];
  const handlers: GpioStreamHandlers = {
    onChanges: (list) => changes.push(...list),
    onInterruption: () => undefined,
    onStatus: ({ state }) => states.push(state),
  };
  const follower: GpioStream = client.gpio.follow({ node }, handlers);
  const events: MeshEvent[] = [];
  const filter: EventFilter = { type: "gpio.reservation.*" };
  const following: EventStreamOptions = {
    filter,
    onEvent: (event: MeshEvent, _position: StreamPosition) => events.push(event),
    onStatus: (_status: StreamStatus) => undefined,
    onGap: (_gap: StreamGap) => undefined,
  };
  const stream: EventStream = client.events.stream(following);
  await until(async () => (states.includes("live") && stream.status.state === "live") || undefined);

  const terms: ReservationTerms = {
    node,
    resource: "GPIO17",
    mode: { kind: "output" },
    ttlMs: 5_000,
    onExpire: "low",
  };
  const holding: HoldOptions = { onLost: (reason) => console.error(reason.message), clock, random };
  const pump: HeldReservation = await holdReservation(client, terms, holding);
  const written = await pump.write({ level: "high" });
  pump.letGo();
  const kept = await keepReservation(client, pump.view);
  const taken = await codeOf(client.gpio.reserve(terms));
  await until(async () => (changes.some(({ level }) => level === "high") && events.length > 0) || undefined);
  await kept.release();

  const once: ChangeOptions = { idempotencyKey: "reserve-servo" };
  const servo = await client.gpio.reserve(
    { node, resource: "GPIO18", mode: { kind: "pwm", frequencyHz: 50 } },
    once,
  );
  const same = await client.gpio.reserve(
    { node, resource: "GPIO18", mode: { kind: "pwm", frequencyHz: 50 } },
    once,
  );
  const token = servo.token ?? "";
  const batch = await client.gpio.batch({ writes: [{ id: servo.id, token, value: { dutyCycle: 0.1 } }] });
  const renewed = await client.gpio.renew(servo.id, { token, ttlMs: 9_000 });
  const handed = await client.gpio.transfer(servo.id, { token, to: "ada" });
  const query: GpioListQuery = { node, limit: 5 };
  const listed = await client.gpio.list(query);
  await client.gpio.release(servo.id, { force: true });
  const bus = await client.gpio.reserve({ node, resource: "i2c-1:0x48", mode: { kind: "i2c" } });
  const read = await client.gpio.i2c(bus.id, {
    token: bus.token ?? "",
    operations: [{ op: "read", length: 1 }],
  });
  const chip = await client.gpio.reserve({ node, resource: "spi-0.0", mode: { kind: "spi" } });
  const echo = await client.gpio.spi(chip.id, { token: chip.token ?? "", transfers: [{ bytes: [1, 2] }] });
  follower.close();
  stream.close();
  return [
    [written.observed.value?.level, taken, kept.isHeld, stream.position !== undefined, events[0]?.type],
    [
      same.id === servo.id,
      batch.results.map(({ ok }) => ok),
      (renewed.remainingMs ?? 0) > 5_000,
      handed.token !== token,
    ],
    [listed.total, read.results.length, echo.results, (await client.gpio.scan(node, 1)).addresses],
    [(await client.gpio.node(node)).driver, await codeOf(client.gpio.get(servo.id))],
  ];
}

async function limits({ gpio }: GpioClient, node: string) {
  const quota = await gpio.setQuota({ namespace: "garden", pins: 1 });
  const quotas = await gpio.quotas();
  await gpio.removeQuota("garden");
  const policy = await gpio.setPolicy({ onUnderVoltage: "stop" });
  const stopped = await gpio.stop(null, "smoke");
  const cleared = await gpio.clear(null);
  const one = await gpio.stop(node);
  await gpio.clear(node);
  return [
    [quota.used.pins, quotas.length, policy, (await gpio.policy()).clear],
    [stopped.mesh.map(({ reason }) => reason), cleared.mesh, one.nodes.length, (await gpio.stops()).nodes],
  ];
}

async function enrolment(
  client: EnrolmentClient & Pick<Client, "nodes">,
  second: Pi,
  { request, userId }: { readonly request: string; readonly userId: string },
) {
  const { joinTokens, pendingNodes, certificates, clientCertificates } = client;
  const { id } = await joinTokens.create({ uses: 1, expiresInHours: 1, password });
  await joinTokens.revoke(id, { password });
  const found = await pendingNodes.lookUp({ address: second.address });
  const waiting = (await pendingNodes.list()).length;
  const wrong = await codeOf(pendingNodes.approve(found.id, { code: "00000-00000-00000-00000", password }));
  await pendingNodes.approve(found.id, { code: second.code, password });
  await until(async () => ((await client.nodes.list({ state: "alive" })).total === 2 ? true : undefined));
  await client.revokeNode(found.id, { reason: "stolen", password });
  const issued = await clientCertificates.issue({ userId, name: "ci", request, expiresInDays: 1, password });
  await clientCertificates.revoke(issued.fingerprint, { password });
  await certificates.renew();
  return [
    [(await joinTokens.list()).map(({ state }) => state), waiting, wrong],
    [
      (await clientCertificates.list({ all: true })).map(({ state }) => state),
      (await certificates.list()).items.length,
    ],
    [certificates.rootPemUrl, certificates.rootDerUrl].map((url) => new URL(url).pathname),
  ];
}

async function end(client: Client, page: Client, other: SessionClient) {
  const query: EventListQuery = { type: "security.node.revoked", limit: 5 };
  const events = await client.events.list(query);
  await other.session.login({ userName: "ada", password });
  const ended = (await page.sessions.list()).find(({ current }) => !current);
  await page.sessions.end(ended?.id ?? "");
  const left = (await page.sessions.list()).length;
  await page.session.logout();
  const out = await codeOf(page.nodes.list());
  await client.leaveMesh({ password });
  const { state } = await until(async () => {
    const status = await page.session.status();
    return status.state === "unclaimed" ? status : undefined;
  });
  return [events.items.length, left, new URL(page.session.oidcLoginUrl).pathname, out, state];
}
