// SPDX-License-Identifier: Apache-2.0
//
// A DApp of an .ado source, bound to its constants and to the objects of a deployment. It never
// changes, so all nodes of a process share it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "apps/lang/ado/call_codec.h"
#include "apps/service/handover/part_route.h"
#include "core/kernel/dapp_factory.h"

namespace parley::dapp {

struct Binding {
  std::shared_ptr<const ado::Module> module{};
  std::uint32_t dapp = 0;  ///< Position in Module::dapps.
  std::string file{};      ///< For messages.
  std::vector<mommie::Value> constants{};
  std::vector<std::vector<InstanceId>> objects{};  ///< By part.
  /// A constant that has different values in different objects, or empty.
  std::string ambiguous_constant{};
  std::uint64_t digest = 0;  ///< As DAppFactory::code_digest.
};

/// The first pull of the part in any procedure; null if there is none.
const ado::Step* first_pull(const ado::DApp& dapp, std::uint32_t part);

class Code final : public DAppFactory {
 public:
  explicit Code(Binding binding);

  std::unique_ptr<Machine> create(const Deployment& deployment, const DAppEntry& entry,
                                  PrincipalId self) const override;
  const CallSyntax& syntax() const override { return codec_; }
  std::uint64_t code_digest() const override { return binding_.digest; }

  const Binding& binding() const { return binding_; }
  const ado::Module& module() const { return *binding_.module; }
  const mommie::Program& program() const { return module().program; }
  const ado::DApp& dapp() const { return module().dapps[binding_.dapp]; }
  const ado::CallCodec& codec() const { return codec_; }
  const ado::CallCodec& codec_of_part(std::uint32_t part) const { return part_codecs_[part]; }

  std::vector<Wire> wires() const;
  /// Why a second run of the procedure could repeat an effect. It is empty if the procedure can
  /// take a client's id.
  const std::string& why_no_id(std::uint32_t procedure) const { return why_no_id_[procedure]; }
  /// Describes the note `undefined` or `step_limit`, with its place in the source.
  std::string describe_error(const Note& note) const;

 private:
  std::string find_why_no_id(const ado::Procedure& procedure) const;

  Binding binding_;
  ado::CallCodec codec_;
  std::vector<ado::CallCodec> part_codecs_;
  std::vector<std::string> why_no_id_;
};

/// Null if the instance is not a DApp.
const Code* code_of(const Deployment& deployment, InstanceId instance);

}  // namespace parley::dapp
