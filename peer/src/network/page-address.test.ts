import { expect, it } from "vitest";
import { type PageAddressSources, pageAddressOf } from "./page-address.ts";

const hostName = ["pi.example.org"];

it.each<[string, Partial<PageAddressSources["config"]>, string[], string]>([
  ["the node's IPv4 address by default", {}, [], "https://192.0.2.7:8080"],
  ["the name in its own certificate", {}, ["*.example.org", "a.example.org"], "https://a.example.org:8080"],
  [
    "its host name if the certificate is a wildcard",
    { hostName },
    ["*.example.org"],
    "https://pi.example.org:8080",
  ],
  ["its proxy", { hostName, trustedProxy: ["127.0.0.1"] }, [], "https://pi.example.org"],
  ["its public URL", { hostName, publicUrl: "https://example.org/pi/" }, [], "https://example.org/pi"],
])("links alerts to %s", (_what, config, names, url) => {
  const address = pageAddressOf({
    config: { hostName: [], publicUrl: "", trustedProxy: [], ...config },
    expectedApiUrls: () => [
      "https://169.254.3.4:8080",
      "https://[2001:db8::7]:8080",
      "https://192.0.2.7:8080",
    ],
    ownCertificates: () => [{ state: "valid", served: { names } }],
  });
  expect(address?.url).toBe(url);
});
