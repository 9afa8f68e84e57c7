import { describe, expect, it } from "vitest";
import { appFile, secretFilesOf } from "../files/index.ts";
import { createMask, type Mask } from "./masking.ts";

const maskOf = (files: Record<string, string>): Mask =>
  createMask(
    secretFilesOf(
      ["compose.yaml"],
      Object.entries(files).map(([path, text]) => appFile(path, text)),
    ),
  );

describe("createMask", () => {
  it.each([
    ["a short password", "DB_PASS=abcd", "abcd"],
    ["a long value of any name", "GREETING=open-sesame", "open-sesame"],
    ["a value from Windows", "\uFEFFTOKEN=hunter2\r\nA=1\r\n", "hunter2"],
    ["an exported value with a comment", "export TOKEN = hunter2 # old", "hunter2"],
    ["a value with escapes", String.raw`TOKEN="a\"b\$cd"`, 'a"b$cd'],
    ["a value as Compose escapes it", "TOKEN='ab$cd'", "ab$$cd"],
    ["what Compose leaves of a value with $", "TOKEN=horse$battery", "horse"],
    ["a value in a URL", "TOKEN=p@ss/word", "p%40ss%2Fword"],
    ["a value in base64", "TOKEN=hunter222", "aHVudGVyMjIy"],
    ["the password of a URL", "DATABASE=postgres://me:s3cret@db/x", "s3cret"],
    ["one line of a long value", 'KEY="first line\nsecond line"', "second line"],
    ["overlapping values", "A_KEY=abcdef\nB_KEY=defghi", "abcdefghi"],
  ])("masks %s", (_title, env, secret) => {
    expect(maskOf({ ".env": env })(`<${secret}>`)).toBe("<***>");
  });

  it("leaves settings readable", () => {
    const mask = maskOf({
      ".env":
        "TZ=Europe/Berlin\nPUID=1000\nDB_USER=semaphore\nUSE_AUTH=true\nKEYCLOAK_VERSION=26.0.1-rc\nTOKEN=",
    });
    const text = "Europe/Berlin 1000 semaphore true 26.0.1-rc";
    expect(mask(text)).toBe(text);
  });

  it("masks the values of env_file, secrets and secrets.yaml", () => {
    const mask = maskOf({
      "compose.yaml": "services: { a: { env_file: vars } }\nsecrets: { s: { file: db.txt } }",
      vars: "PASSWORD=first",
      "db.txt": "second\n",
      "conf/secrets.yaml": "user: me\nmqtt_password: third\n",
    });
    expect(mask("first second third")).toBe("*** *** ***");
  });

  it.each([
    ["an image", "services: { db: { image: postgres:14 } }", ""],
    ["a mount", "services: { db: { volumes: [data:/var/lib/postgresql/data] } }", ""],
    ["a setting", "", "DB_DATA_LOCATION=./postgres"],
  ])("does not give away a default password that is part of %s", (_title, compose, setting) => {
    const text = "postgres:14 ./postgres at /var/lib/postgresql/data";
    expect(maskOf({ "compose.yaml": compose, ".env": `DB_PASSWORD=postgres\n${setting}` })(text)).toBe(text);
  });

  it("masks a password that the files repeat only as a password", () => {
    const compose = "services: { a: { environment: { PASS: sesame, URL: 'pg://me:sesame@db/x' } } }";
    expect(maskOf({ "compose.yaml": compose, ".env": "PASS=sesame\nDB=pg://me:sesame@db" })("sesame")).toBe(
      "***",
    );
  });

  it("leaves a folder readable, whatever its variable is called", () => {
    expect(maskOf({ ".env": "PHOTOS=/mnt/usb/photos" })("/mnt/usb/photos")).toBe("/mnt/usb/photos");
  });

  it("copes with variables that repeat each other", () => {
    const lines = Array.from({ length: 40 }, (_, index) => `V${index + 1}=$V${index}$V${index}$V${index}`);
    expect(maskOf({ ".env": ["V0=abcdefgh", ...lines].join("\n") })("abcdefgh")).toBe("***");
  });
});
