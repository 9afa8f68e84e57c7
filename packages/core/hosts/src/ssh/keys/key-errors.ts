import { fieldError, type MeshError } from "@pi-controller/schema";

export function badKey(reason: string): MeshError {
  return fieldError("Cannot use the private key", "privateKey", reason);
}

export function damagedKey(format: string): MeshError {
  return badKey(`this ${format} key is incomplete or damaged; copy the whole file`);
}

export function unsupportedKeyType(type: string): MeshError {
  return badKey(
    type.startsWith("sk-")
      ? "it needs a hardware security key; use an Ed25519, ECDSA or RSA key without one"
      : `keys of type ${type} are not supported; use an Ed25519, ECDSA or RSA key`,
  );
}

export function missingPassphrase(): MeshError {
  return fieldError("The private key is encrypted", "passphrase", "enter its passphrase");
}

export function wrongPassphrase(): MeshError {
  return fieldError("Cannot decrypt the private key", "passphrase", "the passphrase is wrong");
}
