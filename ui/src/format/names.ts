/** The host in a multiaddr, as `192.168.1.42` of `/ip4/192.168.1.42/tcp/4101`; of another form, all of it. */
export function hostOfMultiaddr(multiaddr: string): string {
  return /^\/(?:ip4|ip6|dns|dns4|dns6)\/([^/]+)/.exec(multiaddr)?.[1] ?? multiaddr;
}

/** What people see of a node: its display name, if it has one. */
export function shownName({
  displayName,
  name,
}: {
  readonly name: string;
  readonly displayName?: string | undefined;
}): string {
  return displayName ?? name;
}

/** A board's model without what all of them have in common: `Pi 5 Model B` of `Raspberry Pi 5 Model B Rev 1.0`. */
export function shortModel(model: string): string {
  return model.replace(/^Raspberry /, "").replace(/ Rev [0-9.]+$/, "");
}

/** Products as browsers name themselves, the more special first: most claim to be several others too. */
const browsers: readonly (readonly [RegExp, string])[] = [
  [/\bEdgA?\//, "Edge"],
  [/\bOPR\//, "Opera"],
  [/\bSamsungBrowser\//, "Samsung Internet"],
  [/\b(Firefox|FxiOS)\//, "Firefox"],
  [/(Chrome|CriOS|Chromium)\//, "Chrome"],
  [/\bSafari\//, "Safari"],
];
const systems: readonly (readonly [RegExp, string])[] = [
  [/\b(iPhone|iPad)\b/, "iOS"],
  [/\bAndroid\b/, "Android"],
  [/\bWindows\b/, "Windows"],
  [/\bMac OS X\b/, "macOS"],
  [/\bCrOS\b/, "ChromeOS"],
  [/\bLinux\b/, "Linux"],
];

/** A browser by its `User-Agent`, as `Firefox on Linux`; what is no known one, by its first word. */
export function browserName(userAgent: string): string {
  const browser = browsers.find(([pattern]) => pattern.test(userAgent))?.[1];
  const system = systems.find(([pattern]) => pattern.test(userAgent))?.[1];
  if (browser === undefined) return userAgent.split(/[\s/]/)[0] || "unknown";
  return system === undefined ? browser : `${browser} on ${system}`;
}

/** Orders texts by their code units: the same in every browser. */
export function compareText(left: string, right: string): number {
  return left < right ? -1 : left > right ? 1 : 0;
}
