import { expect, it } from "vitest";
import { urlOf } from "./login.ts";

it.each([
  ["pi-a.local", "https://pi-a.local:8080/"],
  ["192.168.1.20:8443", "https://192.168.1.20:8443/"],
  ["fd00::20", "https://[fd00::20]:8080/"],
  ["[fd00::20]:8443", "https://[fd00::20]:8443/"],
  ["http://127.0.0.1:8080", "http://127.0.0.1:8080/"],
  ["https://home.example.org/pis/", "https://home.example.org/pis/"],
])("a login to %s goes to %s", (address, url) => {
  expect(urlOf(address).href).toBe(url);
});

it("refuses to send a password to another machine over plain HTTP", () => {
  expect(() => urlOf("http://pi-a.local:8080")).toThrow("use https://pi-a.local:8080");
});
