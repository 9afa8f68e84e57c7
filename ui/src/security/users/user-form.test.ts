import type { UserView } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { changesOf } from "./user-form.tsx";

const user: UserView = {
  id: "u1",
  name: "ann",
  roles: ["monitor", "gardener"],
  disabled: false,
  oidcSubject: null,
  createdAt: "2026-11-21T05:00:00Z",
  updatedAt: "2026-11-21T05:00:00Z",
  canUnseal: false,
  self: false,
};
const draft = {
  displayName: "",
  roles: ["gardener", "monitor"],
  disabled: false,
  oidcSubject: " ",
  newPassword: "",
};

describe("changesOf", () => {
  it("finds nothing to change when only the order of roles differs", () => {
    expect(changesOf(user, draft)).toEqual({});
  });

  it("includes only the fields that changed", () => {
    expect(changesOf(user, { ...draft, disabled: true })).toEqual({ disabled: true });
    expect(changesOf(user, { ...draft, roles: [] })).toEqual({ roles: [] });
    expect(changesOf(user, { ...draft, newPassword: "tulip bridge" })).toEqual({
      newPassword: "tulip bridge",
    });
  });

  it("removes a name that was cleared", () => {
    expect(changesOf({ ...user, displayName: "Ann" }, draft)).toEqual({ displayName: null });
    expect(changesOf(user, { ...draft, displayName: " Änne " })).toEqual({ displayName: "Änne" });
  });

  it("unlinks from a provider when the subject is empty", () => {
    expect(changesOf({ ...user, oidcSubject: "abc" }, draft)).toEqual({ oidcSubject: null });
    expect(changesOf(user, { ...draft, oidcSubject: " abc " })).toEqual({ oidcSubject: "abc" });
  });
});
