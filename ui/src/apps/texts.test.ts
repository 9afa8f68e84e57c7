import { expect, it } from "vitest";
import { formatPercent, responseText, scalingText, sourceForImage } from "./texts.ts";

it("never rounds an availability up", () => {
  expect([0.999, 0.57, 0.99999999, 1].map(formatPercent)).toEqual(["99.9%", "57%", "99.9999%", "100%"]);
});

it.each([
  ["docker.io/library/hello:1.0", "hello"],
  ["registry.local:5000/team/my_app@sha256:abc", "my-app"],
  ["2048:1", "app"],
])("for the image %s names the app %s", (image, name) => {
  expect(sourceForImage(image)).toContain(`name: ${name}\nimage: ${image}\n`);
});

it("distinguishes scaling from a recommendation and from a limit", () => {
  expect(scalingText({ from: 2, to: 4, isApplied: true })).toBe("Scaled from 2 to 4");
  expect(scalingText({ from: 2, to: 4, isApplied: false })).toBe("Recommends 4 instead of 2");
  expect(scalingText({ from: 4, to: 4, isApplied: false })).toBe("Stayed at 4");
});

it("shows a response unchanged, unless it is binary or long", () => {
  const textOf = (body: string) => responseText(new TextEncoder().encode(body));
  expect(textOf("<b>grüß</b>")).toBe("<b>grüß</b>");
  expect(textOf("PNG\0")).toBe("The response is not text.");
  expect(textOf("a".repeat(100_000))).toBe(`${"a".repeat(65_536)}\n… cut off after 64 KiB`);
});
