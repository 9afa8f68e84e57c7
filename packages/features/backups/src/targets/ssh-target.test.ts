import { describe, expect, it } from "vitest";
import { sshPlace } from "./ssh-target.ts";

const parse = (place: string) => sshPlace({ kind: "ssh", place, userName: "mona" });

describe("the address of an SSH target", () => {
  it.each(["/a%20b", "/100%", "/a#b", "/a?b", "/a/../b", "/a\\b", "/a b ", "/a@b:c", "/Größe", "/"])(
    "keeps the folder %j as typed",
    (folder) => expect(parse(`nas.local${folder}`)).toMatchObject({ address: "nas.local", port: 22, folder }),
  );

  it.each([
    ["nas:2222/backups", "nas", 2222, "/backups"],
    ["ssh://nas:2222/backups", "nas", 2222, "/backups"],
    ["sftp://nas/backups", "nas", 22, "/backups"],
    ["nas:/backups", "nas", 22, "/backups"],
    ["nas:backups/pi", "nas", 22, "./backups/pi"],
    ["nas:~/backups", "nas", 22, "./backups"],
    ["nas:2222/~/backups", "nas", 2222, "./backups"],
    ["[fe80::1%eth0]:2222/backups", "fe80::1%eth0", 2222, "/backups"],
  ])("may be written as %s", (place, address, port, folder) => {
    expect(parse(place)).toEqual({ address, port, folder, userName: "mona" });
  });

  it("may contain the user", () => {
    expect(sshPlace({ kind: "ssh", place: "ada@nas:/backups" }).userName).toBe("ada");
  });

  it.each([
    "nas",
    "nas:",
    "nas:2222",
    "/backups",
    "nas:70000/a",
    "ada:secret@nas/a",
    "https://nas/a",
    "fd00::1/a",
  ])("is rejected if written as %s", (place) => expect(() => parse(place)).toThrow("place: must"));
});
