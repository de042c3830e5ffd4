# A library of its own, so that the modules that messages pass through do not depend on Boost.JSON.
text_lib = static_library('text', 'json.cpp', 'url.cpp', 'user_text.cpp', 'utf8.cpp', override_options: lightly_optimised,
  dependencies: [base_dep, boost_json, boost_url])
text_dep = declare_dependency(link_with: text_lib, dependencies: [base_dep, boost_json])
