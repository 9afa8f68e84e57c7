// For the program that applies the card's settings at boot, which needs neither the actions nor their schemas.
export { type InterfaceName, interfaceNames } from "../contract/interface-types.ts";
export { configureInterface } from "./interfaces.ts";
