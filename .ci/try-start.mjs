// `npm start` as a user does it: the mesh comes up quietly, its pages answer, Ctrl-C ends all of it.
import { spawn } from "node:child_process";

const WITHIN_MS = 5 * 60_000;
/** Enough for a minute or more, so that a busy machine does not fail. */
const POLLS = 600;
/** From the first build to the login. */
const MAX_LINES = 12;
const PEERS = 3;
const DEVICES = 14;
const RULES = 3;

// If this program is killed, the demo stops because its output has been closed.
const child = spawn("npm", ["start", "--silent"], { stdio: ["ignore", "pipe", "pipe"], detached: true });
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"])
  process.on(signal, () => fail(`interrupted by ${signal}`));
const deadline = setTimeout(() => fail(`not up within ${WITHIN_MS / 1000} s`), WITHIN_MS);
let output = "";
let errorOutput = "";
let tried = false;
child.stderr.on("data", (chunk) => {
  process.stderr.write(chunk);
  errorOutput += chunk;
});
child.stdout.on("data", (chunk) => {
  process.stdout.write(chunk);
  output += chunk;
  if (tried || !/with the password \S+\n/.test(output)) return;
  tried = true;
  tryPages().catch((error) => fail(error.message));
});
// The pipes close only when the last of the demo's processes has ended.
child.on("close", (code, signal) => {
  clearTimeout(deadline);
  // npm itself may die of the Ctrl-C that it passes on.
  if (!tried || (code !== 0 && signal !== "SIGINT")) fail(`npm start ended with ${code ?? signal}`);
  else tryGone().catch((error) => fail(error.message));
});

let urls = [];

async function tryPages() {
  urls = [...new Set(output.match(/http:\/\/127\.0\.0\.1:\d+/g))].slice(-PEERS);
  if (urls.length !== PEERS) throw new Error(`expected ${PEERS} URLs, not ${urls.join(" ")}`);
  for (const url of urls) {
    const page = await fetch(url);
    if (!page.ok || !(await page.text()).includes("<html")) throw new Error(`${url} does not serve the UI`);
  }
  const stranger = await fetch(`${urls[0]}/api/v2/nodes`);
  if (stranger.status !== 401) throw new Error(`a stranger was answered ${stranger.status}, not 401`);
  const [, password] = /with the password (\S+)/.exec(output) ?? [];
  const cookies = await Promise.all(urls.map((url) => logIn(url, password)));
  for (let left = POLLS; ; left--) {
    const answers = await Promise.all(
      urls.map(async (url, index) =>
        (await fetch(`${url}/api/v2/nodes?state=alive`, { headers: { cookie: cookies[index] } })).json(),
      ),
    );
    if (answers.every(({ total }) => total === PEERS)) break;
    if (left === 0)
      throw new Error(
        `not everyone is alive everywhere: ${JSON.stringify(answers.map(({ total }) => total))}`,
      );
    await new Promise((wake) => setTimeout(wake, 100));
  }
  console.log(`All ${PEERS} peers see each other alive, and serve the UI.`);
  await tryDemo(urls[0], cookies[0]);
  await tryCluster(urls[0], cookies[0]);
  checkQuiet();
  // What a terminal does on Ctrl-C: the signal goes to the whole foreground group.
  signalGroup("SIGINT");
}

/** Whether a line reports a stall in which the peer hardly ran. Other programs on a busy machine cause those. */
function isStarved(line) {
  const [, stallMs, cpuMs] = /"stallMs":(\d+),"cpuMs":(\d+)/.exec(line) ?? [];
  return Number(cpuMs) < Number(stallMs) / 4;
}

function checkQuiet() {
  // The installation of dependencies reports its progress on standard error.
  const complaints = errorOutput.replace(/^.*Dependencies are ready[^\n]*\n/s, "");
  if (complaints !== "") throw new Error(`it complained: ${complaints}`);
  const lines = output
    .trimEnd()
    .split("\n")
    .filter((line) => !isStarved(line));
  const warning = lines.find((line) => /\b(WARN|ERROR|FATAL)\b/.test(line));
  if (warning !== undefined) throw new Error(`a peer complained: ${warning}`);
  if (lines.length > MAX_LINES)
    throw new Error(`it printed ${lines.length} lines; the limit is ${MAX_LINES}`);
  if (!lines.at(-1).startsWith("Log in as")) throw new Error("the login is not the last line");
  console.log(`It printed ${lines.length} lines, and caused no warning.`);
}

async function tryDemo(url, cookie) {
  const list = async (what) =>
    (await (await fetch(`${url}/api/v2/${what}`, { headers: { cookie } })).json()).items;
  for (let left = POLLS; ; left--) {
    const [devices, rules, jobs] = await Promise.all(["devices", "rules", "jobs"].map(list));
    const working = devices.filter(({ state }) => state.status === "ok");
    if (working.length === DEVICES && rules.length === RULES && jobs.length === 1) break;
    if (left === 0) throw new Error(`the demo is incomplete: ${JSON.stringify({ devices, rules, jobs })}`);
    await new Promise((wake) => setTimeout(wake, 200));
  }
  const changes = await list("devices/front-door/changes");
  if (!changes.some(({ text }) => text === "Opened")) throw new Error("the front door has no history");
  console.log(`All ${DEVICES} sample devices work, and the history, the rules and the job are there.`);
}

async function tryCluster(url, cookie) {
  for (let left = POLLS; ; left--) {
    const { items } = await (await fetch(`${url}/api/v2/operations`, { headers: { cookie } })).json();
    const creation = items.find(({ kind }) => kind === "clusters.create");
    if (creation?.state === "done") break;
    if (left === 0 || creation?.endedAt)
      throw new Error(`the cluster is not ready: ${JSON.stringify(items)}`);
    await new Promise((wake) => setTimeout(wake, 300));
  }
  console.log("The sample cluster has been created.");
}

/** As printed for people: one password for every peer. */
async function logIn(url, password) {
  const answer = await fetch(`${url}/api/v2/session`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ userName: "admin", password }),
  });
  if (!answer.ok) throw new Error(`${url} does not let the admin in: ${answer.status}`);
  return answer.headers.get("set-cookie")?.split(";")[0] ?? "";
}

async function tryGone() {
  for (const url of urls) {
    for (let left = POLLS; await answers(url); left--) {
      if (left === 0) throw new Error(`${url} still answers after Ctrl-C`);
      await new Promise((wake) => setTimeout(wake, 100));
    }
  }
  console.log("Ctrl-C ended all of it.");
}

function answers(url) {
  return fetch(url).then(
    () => true,
    () => false,
  );
}

/** Signals npm and what runs in its process group. */
function signalGroup(signal) {
  if (child.pid !== undefined) process.kill(-child.pid, signal);
}

function fail(reason) {
  console.error(`npm start: ${reason}`);
  try {
    signalGroup("SIGTERM");
  } catch {
    // It is gone already.
  }
  process.exit(1);
}
