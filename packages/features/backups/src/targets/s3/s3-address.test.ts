import { expect, it } from "vitest";
import { defaultRegion, parseS3Address } from "./s3-address.ts";

it.each([
  ["s3.eu-central-1.amazonaws.com", "eu-central-1"],
  ["s3-us-west-2.amazonaws.com", "us-west-2"],
  ["s3.dualstack.ap-southeast-2.amazonaws.com", "ap-southeast-2"],
  ["s3-fips.us-gov-west-1.amazonaws.com", "us-gov-west-1"],
  ["s3.cn-north-1.amazonaws.com.cn", "cn-north-1"],
  ["s3.amazonaws.com", "us-east-1"],
  ["account.r2.cloudflarestorage.com", "auto"],
])("signs requests to %s for the region %s", (hostname, region) => {
  expect(defaultRegion(hostname)).toBe(region);
});

it("does not URL-decode folder names", () => {
  expect(parseS3Address("HTTPS://[::1]:9000/pis/a%20b/c?d#e/")).toMatchObject({
    server: { host: "[::1]:9000" },
    bucket: "pis",
    folders: ["a%20b", "c?d#e"],
  });
});

it.each([
  "nas/pis",
  "s3://pis/home",
  "https://nas",
  "https://nas/",
  "https://nas:port/pis",
  "https://id:secret@nas/pis",
  "https://nas/pis/../other",
  "https://nas/arn:aws:s3:::pis",
])("rejects the address %s", (place) => {
  expect(() => parseS3Address(place)).toThrow("Invalid target: place: must");
});
