/** Converts grants to and from the messages of ledger.proto. */
import type * as wire from '../proto/generated/ledger-v1';
import { microsOf } from './times';
import { type GrantBalance, type GrantInput, type GrantView } from './types';

export function grantToWire({ of, expiresAt = 0, priority }: GrantInput, timeZone?: string): wire.GrantTermsOut {
  return { of, expires_at: String(microsOf(expiresAt, timeZone)), ...(priority !== undefined && { priority }) };
}

export function grantView({ of, expires_at, priority = 0 }: wire.GrantTerms, expired = false): GrantView {
  return { of, ...expiryOf(expires_at), priority, expired };
}

export function grantBalance({ account, expires_at, priority, posted, spendable }: wire.GrantBalance): GrantBalance {
  return { account, ...expiryOf(expires_at), priority, posted, spendable };
}

function expiryOf(micros: wire.GrantTerms['expires_at']): { readonly expiresAt?: number } {
  return Number(micros) === 0 ? {} : { expiresAt: Number(micros) };
}
