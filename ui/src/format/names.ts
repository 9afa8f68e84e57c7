/** The host of a multiaddr: `192.168.1.42` for `/ip4/192.168.1.42/tcp/4101`. Other forms are returned unchanged. */
export function hostOfMultiaddr(multiaddr: string): string {
  return /^\/(?:ip4|ip6|dns|dns4|dns6)\/([^/]+)/.exec(multiaddr)?.[1] ?? multiaddr;
}

/** A node's display name, or its name if it has none. */
export function shownName({
  displayName,
  name,
}: {
  readonly name: string;
  readonly displayName?: string | undefined;
}): string {
  return displayName ?? name;
}

/** Shortens `Raspberry Pi 5 Model B Rev 1.0` to `Pi 5 Model B`. */
export function shortModel(model: string): string {
  return model.replace(/^Raspberry /, "").replace(/ Rev [0-9.]+$/, "");
}

/** Most specific first, because most browsers also claim to be several others. */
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

/** Describes a `User-Agent`, such as `Firefox on Linux`. Falls back to its first word. */
export function browserName(userAgent: string): string {
  const browser = browsers.find(([pattern]) => pattern.test(userAgent))?.[1];
  const system = systems.find(([pattern]) => pattern.test(userAgent))?.[1];
  if (browser === undefined) return userAgent.split(/[\s/]/)[0] || "unknown";
  return system === undefined ? browser : `${browser} on ${system}`;
}

/** Compares by code units, so that the order is the same in every browser. */
export function compareText(left: string, right: string): number {
  return left < right ? -1 : left > right ? 1 : 0;
}
