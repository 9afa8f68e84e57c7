// A program that follows the latest release's guide to the SDK.
// Do not change what it uses: every such program would have to make the same change.
import { type Client, createClient, type Device, holdReservation, MeshError } from "@pi-controller/client";
import { createFailoverClient } from "@pi-controller/client/failover";
import { meshMethods, watchFlags } from "@pi-controller/client/procedures";

export interface Login {
  readonly userName: string;
  readonly password: string;
  readonly apiToken: string;
}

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

/** Works in a mesh of one peer, `pi-a`. @returns the responses, part by part */
export async function work(baseUrl: string, login: Login): Promise<Readonly<Record<string, unknown>>> {
  const options = { baseUrl, credentials: { bearer: login.apiToken } };
  const client = createClient(options);
  const { node } = await client.session.status();
  return {
    browser: await browser(createClient({ baseUrl, fetch: browserFetch() }), login),
    failover: (await createFailoverClient(options).nodes.list()).total,
    nodes: await nodes(client, node),
    resources: await resources(client),
    streams: await streams(client),
    pins: await pins(client, node),
    channel: await channel(client),
    limits: await limits(client, node),
  };
}

async function browser(page: Client, { password, userName }: Login) {
  const { principal } = await page.session.login({ userName, password });
  const { total } = await page.nodes.list();
  await page.session.logout();
  return [principal?.userName, principal?.via, total, await codeOf(page.nodes.list())];
}

async function resources(client: Client) {
  const { devices } = meshMethods(client);
  const made: Device = await devices.create({ name: "fan", node: "pi-a", kind: "switch", gpio: 5 });
  const { value, revision } = await devices.load({ name: "fan" });
  await devices.save({ ...value, room: "Shed" }, { ifMatch: revision });
  const late = await codeOf(devices.save({ ...value, room: "Attic" }, { ifMatch: revision }));
  await devices.patch({ name: "fan", displayName: "Fan" });
  await devices.patch({ name: "fan", room: "Cellar" }, { dryRun: true });
  return [made.settings, late, (await devices.get({ name: "fan" })).settings];
}

async function streams(client: Client) {
  const mesh = meshMethods(client);
  await mesh.flags.set({ name: "holiday", value: true });
  const changes: unknown[] = [];
  const follower = client.follow(watchFlags, {}, { onChanges: (list) => changes.push(...list) });
  await until(async () => changes[0]);
  follower.close();
  for await (const { devices } of mesh.devices.watch({})) return devices?.map(({ name }) => name);
  return [];
}

async function channel(client: Client) {
  const led = await client.gpio.reserve({ node: "pi-a", resource: "GPIO20", mode: { kind: "output" } });
  const connected = client.gpio.connect("pi-a");
  await connected.write(led, { level: "high" });
  const high = await connected.read(led);
  await connected.setMode(led, { kind: "pwm", frequencyHz: 100 });
  await connected.write(led, { dutyCycle: 0.3 });
  const dimmed = await connected.read(led);
  connected.close();
  return [high, dimmed];
}

async function nodes(client: Client, self: string) {
  const call = { timeoutMs: 5_000, signal: new AbortController().signal };
  const { items, total } = await client.nodes.list({ state: "alive", sort: "-name", limit: 10 }, call);
  const made = await client.nodes.create({ address: "127.7.0.1", name: "printer" });
  const again = await client.nodes.create({ address: "127.7.0.1" });
  const read = await client.nodes.get(made.value.id);
  const writing = { ifMatch: read.revision };
  const changed = await client.nodes.update(made.value.id, { labels: { shelf: "1" } }, writing);
  const late = await codeOf(client.nodes.update(made.value.id, { labels: {} }, writing));
  await client.nodes.remove(made.value.id, { ifMatch: changed.revision });
  const metrics = await client.nodes.metrics(self, { limit: 1 });
  return [
    [items.map((item) => item.self), total, made.created, again.created, changed.value.labels, late],
    [metrics.last.status, await codeOf(client.nodes.get("nobody-at-all"))],
  ];
}

async function pins(client: Client, node: string) {
  const levels: unknown[] = [];
  const states: string[] = [];
  const follower = client.gpio.follow(
    { node },
    {
      onChanges: (changes) => levels.push(...changes.map(({ level }) => level)),
      onStatus: ({ state }) => states.push(state),
    },
  );
  const events: string[] = [];
  const stream = client.events.stream({
    filter: { type: "gpio.reservation.*" },
    onEvent: ({ type }) => events.push(type),
  });
  await until(async () => (states.includes("live") && stream.status.state === "live") || undefined);

  const terms = {
    node,
    resource: "GPIO22",
    mode: { kind: "output" },
    ttlMs: 60_000,
    onExpire: "low",
  } as const;
  const pump = await holdReservation(client, terms, { onLost: (reason) => console.error(reason.message) });
  const written = await pump.write({ level: "high" });
  const taken = await codeOf(client.gpio.reserve(terms));
  await until(async () => (levels.includes("high") && events.length > 0) || undefined);
  await pump.release();

  const once = { idempotencyKey: "reserve-servo" };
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
  const handed = await client.gpio.transfer(servo.id, { token, to: "admin" });
  const listed = await client.gpio.list({ node, limit: 5 });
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
    [written.observed.value?.level, taken, pump.isHeld, stream.position !== undefined, events[0]],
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

async function limits({ gpio }: Client, node: string) {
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
