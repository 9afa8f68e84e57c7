import { type Random, randomInteger } from "@pi-controller/runtime";

/** 128 random bits in hexadecimal. Unique, but not secret. */
export function randomId(random: Random): string {
  const word = () => randomInteger(random, 2 ** 32).toString(16);
  return Array.from({ length: 4 }, () => word().padStart(8, "0")).join("");
}
