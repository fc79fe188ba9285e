import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { type Access } from './types';

/** The caller's permissions, which the application loads once for all pages. */
export const AccessContext = createContext<Access | undefined>(undefined);

/** Returns the caller's identity and permissions, or undefined until they are known. */
export function useAccess(): Access | undefined {
  return useContext(AccessContext);
}

/** Whether the caller has this permission for at least some objects. The server still authorizes each request. */
export function useIsAllowed(action: Access['somewhere'][number]): boolean {
  return useAccess()?.somewhere.includes(action) ?? false;
}
