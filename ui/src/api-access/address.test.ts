import { expect, it } from "vitest";
import { programOrigin } from "./address.ts";

const API_URLS = ["https://192.168.1.5:8080", "https://100.70.1.2:8080"];

it.each([
  ["https://pi-a.local:8080/", "https://pi-a.local:8080"],
  ["https://192.168.1.50:8080/", "https://192.168.1.50:8080"],
  ["https://[fd00::5]:8080/", "https://[fd00::5]:8080"],
  ["http://localhost:9000/", "https://localhost:9000"],
])("programs use the address of a page that was opened at %s", (page, expected) => {
  expect(programOrigin(new URL(page), API_URLS)).toBe(expected);
});

it.each([
  ["https://pi.example.org:8080/", "https://192.168.1.5:8080"],
  ["https://pi-a.tail1.ts.net/", "https://100.70.1.2:8080"],
  ["https://raspberrypi:8080/", "https://192.168.1.5:8080"],
  ["https://pi-a.local/", "https://192.168.1.5:8080"],
  ["http://localhost:8000/pi/", "https://192.168.1.5:8080"],
])("programs use the node's address instead of %s, which the root may not cover", (page, expected) => {
  expect(programOrigin(new URL(page), API_URLS)).toBe(expected);
});

it("an announced URL that is no IP address never reaches a command", () => {
  expect(programOrigin(new URL("https://pi.example.org/"), ["https://a'$(b)':8080", ...API_URLS])).toBe(
    "https://192.168.1.5:8080",
  );
});
