// SPDX-License-Identifier: Apache-2.0
#include "plugins/authenticator/ecdsa_p256/ecdsa_p256.h"

#include <botan/bigint.h>
#include <botan/ec_group.h>
#include <botan/ecdsa.h>
#include <botan/rng.h>

#include "plugins/authenticator/crypto/signature_scheme.h"

#ifndef BOTAN_HAS_RFC6979_GENERATOR
#error "ecdsa_p256 needs Botan's rfc6979 module: without it, nonces would repeat after a restart"
#endif

namespace parley::ecdsa_p256 {
namespace {

constexpr std::size_t scalar_size = 32;
constexpr std::size_t point_size = 1 + 2 * scalar_size;

Botan::EC_Group curve() {
  return Botan::EC_Group{"secp256r1"};
}

std::unique_ptr<Botan::Private_Key> private_key_of(ByteView key,
                                                   Botan::RandomNumberGenerator& generator) {
  const Botan::EC_Group group = curve();
  const Botan::BigInt scalar{key.data(), key.size()};
  if (key.size() != scalar_size || scalar.is_zero() || scalar >= group.get_order()) return nullptr;
  return std::make_unique<Botan::ECDSA_PrivateKey>(generator, group, scalar);
}

std::unique_ptr<Botan::Public_Key> public_key_of(ByteView key) {
  if (key.size() != point_size) return nullptr;
  const Botan::EC_Group group = curve();
  // OS2ECP throws for a point that is not on the curve.
  return std::make_unique<Botan::ECDSA_PublicKey>(group, group.OS2ECP(key.data(), key.size()));
}

/// (r, s) and (r, order - s) are both valid, and anyone can turn one into the other.
Bytes with_lower_s(ByteView signature) {
  const Botan::BigInt s{signature.data() + scalar_size, scalar_size};
  const Botan::BigInt other = curve().get_order() - s;
  Bytes canonical = to_bytes(signature);
  if (other < s) other.binary_encode(canonical.data() + scalar_size, scalar_size);
  return canonical;
}

}  // namespace

KeyPair Factory::make_key_pair(ByteView entropy) const {
  if (entropy.size() != 32) return {};
  const Botan::ECDSA_PrivateKey key{*crypto::seeded_generator("parley ecdsa_p256 key 1", entropy),
                                    curve()};
  KeyPair pair{.private_key = Bytes(scalar_size),
               .public_key = key.public_key_bits()};  // The uncompressed point.
  key.private_value().binary_encode(pair.private_key.data(), scalar_size);
  return pair;
}

std::unique_ptr<Authenticator> Factory::create(PrincipalId /*self*/, const KeyRing& ring,
                                               const Config& /*config*/) const {
  return crypto::make_signature(
      {"EMSA1(SHA-256)", evidence_size, &private_key_of, &public_key_of, &with_lower_s}, ring);
}

}  // namespace parley::ecdsa_p256
