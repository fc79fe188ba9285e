/** What callers may do with accounts and with their certificates, over both APIs. */
import './account-permissions-suite';
import './permissions-by-certificate-suite';
