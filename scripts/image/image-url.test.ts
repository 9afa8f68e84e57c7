import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, it, vi } from "vitest";
import { imageUrlOf, windowsUrlOf } from "./image-url.ts";

const IMAGE = "/build/pi.img";
afterEach(() => vi.unstubAllEnvs());

it.each([
  ["https://example.org/get?id=1", "https://example.org/get?id=1"],
  ["C:\\Users\\Zoë M\\card.IMG", "file:///C:/Users/Zo%C3%AB%20M/card.IMG"],
  [' "D:\\My images" \r', "file:///D:/My%20images/pi.img"],
  ["d:\\", "file:///d:/pi.img"],
  ["C:/images/", "file:///C:/images/pi.img"],
  ["C:\\\\images\\\\pi.img", "file:///C:/images/pi.img"],
  ["\\\\?\\C:\\images", "file:///C:/images/pi.img"],
  ["\\\\?\\UNC\\nas\\images", "file:////nas/images/pi.img"],
  ["\\\\wsl$\\Debian\\home", "file:////wsl$/Debian/home/pi.img"],
  ["\\\\wsl.localhost\\Debian\\pi.img", "file:////wsl.localhost/Debian/pi.img"],
  ["/Users/me/Pi #2, 100%?", "file:///Users/me/Pi%20%232,%20100%25%3F/pi.img"],
  ["file:///Users/me/My%20Pi/pi.img", "file:///Users/me/My%20Pi/pi.img"],
  ["file://localhost/Users/100% me", "file:///Users/100%25%20me/pi.img"],
  ["file:///c%3A/images", "file:///c:/images/pi.img"],
  ["FILE://D:\\images\\pi.img", "file:///D:/images/pi.img"],
  ["file://wsl$/Debian/pi.img", "file:////wsl$/Debian/pi.img"],
  ["file://///nas/images", "file:////nas/images/pi.img"],
])("gives Imager %j as %s", (place, url) => {
  expect(imageUrlOf(place, IMAGE)).toBe(url);
});

it("does not mistake an image without the usual extension for a folder", () => {
  expect(imageUrlOf("/Users/me/card", "/build/card")).toBe("file:///Users/me/card");
});

// The first two are what a shell leaves of Windows paths without quotes.
it.each([
  "C:Usersme",
  "\\nasimages",
  "",
  "pi.img",
  "~/pi.img",
  "%USERPROFILE%\\pi.img",
  "ftp://example.org/pi.img",
  "file:pi.img",
])("refuses %j, which Imager could not find", (place) => {
  expect(() => imageUrlOf(place, IMAGE)).toThrow("--url: expected the full path");
});

it("uses the Windows path only if the system has WSL's wslpath", () => {
  using programs = mkdtempDisposableSync(join(tmpdir(), "wsl-"));
  vi.stubEnv("PATH", programs.path);
  expect(windowsUrlOf(IMAGE)).toBeUndefined();
  const script = `#!/bin/sh\n[ "$*" = "-w ${IMAGE}" ] && printf '%s\\n' 'C:\\My images\\pi.img'\n`;
  writeFileSync(join(programs.path, "wslpath"), script, { mode: 0o755 });
  expect(windowsUrlOf(IMAGE)).toBe("file:///C:/My%20images/pi.img");
});
