// How soon a phone shows the first device tile, beside one static file from nginx, and how soon a tap reaches a pin.
import { parseArgs } from "node:util";
import { capabilities } from "../capabilities.ts";
import { withCleanup } from "../support/peer-process.ts";
import { median } from "../support/statistics.ts";
import { type Load, Phone } from "./page/phone.ts";
import { ShapedLink } from "./page/shaped-link.ts";
import { startStaticSite } from "./page/static-site.ts";
import { startHouse, timeTaps } from "./page/taps.ts";

const LINK = { bitsPerSecond: 10e6, roundTripMs: 40 };
/** The size of the first page when the goal was set. A smaller page also makes its rival smaller. */
const REFERENCE_BYTES = 254_000;

const { values } = parseArgs({
  options: { rounds: { type: "string", default: "7" }, taps: { type: "string", default: "30" } },
});
const [rounds, taps] = [Number(values.rounds), Number(values.taps)];
if (![rounds, taps].every((count) => Number.isInteger(count) && count > 0)) {
  console.error("--rounds and --taps must be positive whole numbers");
  process.exit(2);
}
for (const { missing } of [capabilities.browser, capabilities.browserTrust, capabilities.nginx]) {
  if (missing === undefined) continue;
  console.error(`This benchmark ${missing}`);
  process.exit(1);
}

const { results, tapMs } = await withCleanup(async (cleanup) => {
  const house = await startHouse(cleanup);
  const site = await startStaticSite(cleanup);
  const link = new ShapedLink(LINK);
  cleanup.add(() => link.close());
  const pageUrl = `https://${house.server.name}.local:${await link.forward(Number(new URL(house.server.url).port))}/`;
  const fileUrl = `https://${site.host}:${await link.forward(site.port)}/`;
  const meshRoot = await (await fetch(`${house.server.url}/root.pem`)).text();
  const phone = await Phone.start(cleanup, link, { roots: [meshRoot, site.root], urls: [pageUrl, fileUrl] });
  await phone.logIn(pageUrl, house.server.access);

  const round = async () => {
    const [cold, warm] = await phone.loadTwice(pageUrl);
    const file = await phone.loadAsNew(fileUrl + site.fileOf(cold.bytes));
    const reference = await phone.loadAsNew(fileUrl + site.fileOf(REFERENCE_BYTES));
    return { cold, warm, file, reference, cookieOnly: await phone.loadAsNew(pageUrl) };
  };
  // The first round loads the peers' code.
  await round();
  const results: Awaited<ReturnType<typeof round>>[] = [];
  while (results.length < rounds) results.push(await round());
  return { results, tapMs: await timeTaps(house, await phone.open(pageUrl), taps) };
});

type Kind = keyof (typeof results)[number];
const medianOf = (kind: Kind, figure: Exclude<keyof Load, "protocol">) =>
  median(results.map((result) => result[kind][figure]));
const titles: readonly (readonly [Kind, string])[] = [
  ["cold", "empty cache"],
  ["cookieOnly", "empty cache and storage"],
  ["warm", "opened again"],
  ["file", "nginx, a file of that size"],
  ["reference", `nginx, ${REFERENCE_BYTES / 1000} kB`],
];
for (const [kind, title] of titles) {
  const ms = (figure: "documentMs" | "liveMs" | "shownMs") => `${medianOf(kind, figure).toFixed(0)} ms`;
  console.log(
    `${title}: document ${ms("documentMs")}, shown ${ms("shownMs")}, live ${ms("liveMs")}; ` +
      `${medianOf(kind, "requests")} requests, ${(medianOf(kind, "bytes") / 1000).toFixed(0)} kB, ${results[0]?.[kind].protocol}`,
  );
}
console.log(`tap: median ${median(tapMs).toFixed(1)} ms, slowest ${Math.max(...tapMs).toFixed(1)} ms`);
const coldMs = medianOf("cold", "liveMs");
const figures = {
  cold_ms: coldMs.toFixed(0),
  cold_ratio: (coldMs / medianOf("file", "liveMs")).toFixed(2),
  cold_254_ratio: (coldMs / medianOf("reference", "liveMs")).toFixed(2),
  warm_ms: medianOf("warm", "shownMs").toFixed(0),
  warm_live_ms: medianOf("warm", "liveMs").toFixed(0),
  tap_ratio: (median(tapMs) / LINK.roundTripMs).toFixed(2),
  requests: medianOf("cold", "requests"),
  kb: (medianOf("cold", "bytes") / 1000).toFixed(0),
};
console.log(["page", ...Object.entries(figures).map((pair) => pair.join("="))].join(" "));
