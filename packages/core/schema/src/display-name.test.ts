import { describe, expect, it } from "vitest";
import { displayNameSchema } from "./primitives.ts";

describe("displayNameSchema", () => {
  it("accepts any script, and normalises it to NFC", () => {
    expect(displayNameSchema.parse("  Ku\u0308che Oben ")).toBe("Küche Oben");
    for (const text of ["Gewächshaus 2", "キッチン", "مطبخ", "👩‍🌾 garden", "O'Neill & Söhne"]) {
      expect(displayNameSchema.parse(text)).toBe(text.normalize("NFC"));
    }
  });

  it.each(["", "   ", "two\nlines", "\u202Eliame", "bell\u0007", "x".repeat(65)])("rejects %j", (text) => {
    expect(displayNameSchema.safeParse(text).success).toBe(false);
  });
});
